description: The master's disk hangs. Its only slave cannot take writes alone, so no hand-over replaces it.
topology:
  replicas: 2
settings:
  allAckInSyncStateSet: true
  minInSyncReplicas: 2
  controllerHeartBeatTimeoutMills: 3000
  brokerHeartbeatInterval: 1000
  haSendHeartbeatInterval: 5000
  haSuspectSlaveMillis: 0
  scanNotActiveBrokerInterval: 250
load:
  rate: 4
  clientProfile: lockstep
duration: 70s
faults:
  - disk-stall: master
    at: 1s
    for: 60s
expect:
  lost: 0
  failovers: 1
