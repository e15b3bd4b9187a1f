description: A short overload ends, and a batch job that begins five seconds later meets a stall. The job must not be refused for that overload.
settings:
  minSendWindowBytes: 131072
load:
  rate: 1
  bodyBytes: 8000
  fixedBodies: true
  clientProfile: java
duration: 30s
faults:
  - {disk-bandwidth: brokers, bytes-per-second: 330000}
  - {rate: 160, at: 3s, for: 4s}
  - {loader: 600, in-flight: 80, at: 12s}
  - {disk-stall: slaves, at: 13s, for: 2s}
expect:
  lost: 0
  failed-sends: 55%
