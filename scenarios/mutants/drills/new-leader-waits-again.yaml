description: Two of three brokers return from a power loss while the leading controller keeps changing.
settings:
  controllerHeartBeatTimeoutMills: 10000
  brokerHeartbeatInterval: 1000
  haSendHeartbeatInterval: 5000
  haSuspectSlaveMillis: 0
  scanNotActiveBrokerInterval: 250
load:
  rate: 2
  clientProfile: lockstep
duration: 110s
faults:
  - power-loss: a1, a2
    at: 1s
    for: 1s
  - power-loss: a3
    at: 1s
  - cut: leader | controllers
    at: 20s
    for: 5s
  - cut: leader | controllers
    at: 45s
    for: 5s
  - cut: leader | controllers
    at: 70s
    for: 5s
expect:
  lost: 0
  writable-within: 70s
