description: Volumes of 800 kB/s are half busy, and then get 1.4 times what they carry. The master and its slaves sync in turn, which must not pass for slow syncs.
load:
  rate: 25
  bodyBytes: 16000
  fixedBodies: true
duration: 25s
faults:
  - {disk-bandwidth: brokers, bytes-per-second: 800000, for: 23s}
  - {rate: 70, at: 1s, for: 20s}
expect:
  lost: 0
  unknown-sends: 25%
