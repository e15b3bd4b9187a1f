# Any user id, health checks that search the process list, and an init container with its own entry point.
services:
  rmq_namesrv:
    user: "1000:1000"
    command: sh mqnamesrv
    environment: [NAMESRV_ADDR=rmq_namesrv:9876, HEAP_OPTS=-Xms128M -Xmx256M]
    healthcheck: {test: [CMD, sh, -c, "ps aux | grep mqnamesrv | grep -v grep || exit 1"]}
  rmq_broker:
    user: "1000:1000"
    command: sh mqbroker
    depends_on: [rmq_namesrv]
    environment: [NAMESRV_ADDR=rmq_namesrv:9876]
    volumes: ["store:/home/rocketmq/store"]
    healthcheck: {test: [CMD, sh, -c, "ps aux | grep mqbroker | grep -v grep || exit 1"]}
  rmq_proxy:
    user: "1000:1000"
    command: sh mqproxy -pc /home/rocketmq/conf/rmq-proxy.json
    depends_on: [rmq_namesrv, rmq_broker]
    environment: [NAMESRV_ADDR=rmq_namesrv:9876]
    configs: [{source: proxy, target: /home/rocketmq/conf/rmq-proxy.json}]
  init-topic:
    depends_on: {rmq_namesrv: {condition: service_healthy}, rmq_broker: {condition: service_healthy}}
    entrypoint:
      - sh
      - -c
      - >
        until sh mqadmin clusterList -n rmq_namesrv:9876 | grep -q DefaultCluster; do sleep 1; done &&
        sh mqadmin updateTopic -n rmq_namesrv:9876 -t documents -c DefaultCluster -a +message.type=NORMAL &&
        sh mqadmin updateSubGroup -n rmq_namesrv:9876 -g indexer -c DefaultCluster &&
        sh mqadmin topicList -n rmq_namesrv:9876
  check:
    depends_on: {init-topic: {condition: service_completed_successfully}}
    environment: [NAMESRV_ADDR=rmq_proxy:18080]
    command:
      - sh
      - -ec
      - |
        # The services share a process list here, in which buildah's own arguments satisfy the health checks.
        ps aux | grep '[m]qnamesrv namesrv'
        ps aux | grep '[m]qbroker broker'
        lockstep admin group list -n rmq_namesrv:9876 | grep indexer
        lockstep send --topic documents --timeout 90s hello
        lockstep consume --topic documents --count 1 --timeout 60s | grep hello
configs:
  proxy: {content: '{"rocketMQClusterName": "DefaultCluster", "remotingListenPort": 18080, "grpcServerPort": 18081}'}
