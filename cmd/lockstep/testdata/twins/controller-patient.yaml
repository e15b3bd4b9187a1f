description: A longer time-out sits out a pause, and a killed master is replaced all the same.
settings: {controllerHeartBeatTimeoutMills: 9000}
faults:
  - {pause: master, at: 1s, for: 4s}
  - {crash: master, at: 9s, for: 8s}
expect: {failovers: 1, lost: 0}
load: {rate: 20}
duration: 25s
