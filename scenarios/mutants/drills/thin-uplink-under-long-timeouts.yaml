description: The master's own links carry half of the load. Its refusals keep every answer within the long heartbeat time-out, and it still hands over.
settings:
  controllerHeartBeatTimeoutMills: 10000
  brokerHeartbeatInterval: 1000
  minSendWindowBytes: 65536
load:
  rate: 14
  bodyBytes: 12000
  fixedBodies: true
  clientProfile: lockstep
  clients: 16
duration: 30s
faults:
  - bandwidth: a1 | a2, a3
    bytes-per-second: 85000
expect:
  lost: 0
  failovers: 1
