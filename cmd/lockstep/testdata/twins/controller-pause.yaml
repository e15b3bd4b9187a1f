description: With the default times, a master that stands still for 6 s is replaced.
faults:
  - {pause: master, at: 1s, for: 6s}
expect: {failovers: 1, lost: 0}
load: {rate: 20}
duration: 25s
