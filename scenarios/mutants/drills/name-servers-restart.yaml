description: The name servers restart while a tool keeps keys in them.
settings:
  workloads: questions
  namesrvFiles: true
load:
  rate: 4
  clientProfile: lockstep
duration: 24s
faults:
  - crash: namesrvs
    at: 10s
    for: 1s
expect:
  lost: 0
