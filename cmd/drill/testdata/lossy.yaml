name: lossy
description: Asynchronous replication loses what a cut-off master acknowledged. The pauses are irrelevant.
topology: {replicas: 2, controllers: 1, namesrvs: 1}
settings: {allAckInSyncStateSet: false, minInSyncReplicas: 1, haSuspectSlaveMillis: 0}
load: {rate: 5, queues: 1}
duration: 25s
faults:
  - {pause: n1, for: 100ms}
  - {cut: master | slaves, at: 1s, for: 10s}
  - {pause: leader, at: 2s, for: 100ms}
  - {power-loss: master, at: 3s, for: 20s}
expect: {lost: 0}
