description: Without leases, the answers to the master's heartbeats are held for two time-outs.
settings:
  allAckInSyncStateSet: false
  inSyncReplicas: 1
  minInSyncReplicas: 1
  writeLease: "off"
  controllerHeartBeatTimeoutMills: 3000
  brokerHeartbeatInterval: 1000
  haSendHeartbeatInterval: 5000
  haSuspectSlaveMillis: 0
  scanNotActiveBrokerInterval: 250
load:
  rate: 6
  clientProfile: lockstep
duration: 15s
faults:
  - stall: controllers > master
    at: 1s..3s
    for: 5s
expect:
  lost: 0
  failovers: 0
