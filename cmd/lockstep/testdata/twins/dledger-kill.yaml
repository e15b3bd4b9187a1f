description: The followers replace a killed leader.
topology: {mode: dledger}
faults:
  - {crash: master, at: 1s, for: 8s}
expect: {failovers: 1, lost: 0}
load: {rate: 20}
duration: 25s
