description: A leader that stands still is replaced. Its successor takes no writes without a majority.
topology: {mode: dledger}
faults:
  - {pause: master, at: 1s, for: 7s}
  - {crash: slaves, at: 13s}
expect: {failovers: 1..2, lost: 0}
load: {rate: 20}
duration: 25s
