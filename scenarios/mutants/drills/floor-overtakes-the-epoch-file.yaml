description: A new master crashes before a slave has its barrier. It later cuts that epoch, and enters a segment while it saves its epoch file.
topology:
  replicas: 3
  controllers: 1
settings:
  mappedFileSizeCommitLog: 16384
  controllerHeartBeatTimeoutMills: 2000
load:
  rate: 12
  bodyBytes: 3584
  clientProfile: lockstep
duration: 11s
faults:
  - crash: master
    at: 1s
    for: 500ms
  - cut: a1 | a2, a3
    at: 1s
    on: Elected
    for: 1s
  - cut: a2 | a3
    at: 1s
    on: Elected
    for: 1s
  - crash: subject
    at: 1s
    on: Elected
    after: 500ms
    for: 7s
  - disk-slow: subject
    at: 8s
    on: RoleApplied
    factor: 300
    for: 400ms..500ms
expect:
  lost: 0
