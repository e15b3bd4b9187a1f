description: >
  A classic master and the only slave that keeps up lose power together. The master returns first and
  leads without its page cache. The slave has then diverged, so an operator replaces its disk.
topology:
  mode: classic
  replicas: 3
settings:
  allAckInSyncStateSet: false
  inSyncReplicas: 2
  flushDiskType: ASYNC_FLUSH
  ackClass: durable
faults:
  - cut: a1 | a2
    at: 1s
    for: 600ms
  - power-loss: a1
    at: 1500ms
    for: 5s
  - power-loss: a3
    at: 1500ms
    for: 20s
  - wipe-disk: a3
    on: RebuildNeeded
    for: 1s
expect:
  lost: 1..
