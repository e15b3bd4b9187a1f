description: A SYNC_MASTER takes no writes without its only slave.
topology: {mode: classic, replicas: 2}
settings: {brokerRole: SYNC_MASTER}
faults:
  - {pause: master, at: 1s, for: 2s}
  - {crash: slave, at: 6s}
expect: {failovers: 0, lost: 0}
load: {rate: 20}
duration: 25s
