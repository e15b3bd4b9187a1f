description: By default a master needs no slave, and nobody replaces it.
topology: {mode: classic, replicas: 2}
faults:
  - {crash: slave, at: 1s}
  - {crash: master, at: 5s, for: 4s}
expect: {failovers: 0, lost: 0}
load: {rate: 20}
duration: 25s
