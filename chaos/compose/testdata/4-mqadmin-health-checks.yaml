# Health checks that run mqadmin, and an init script that reads its columns.
services:
  namesrv:
    command: sh mqnamesrv
    healthcheck: {test: [CMD-SHELL, "sh mqadmin clusterList -n 127.0.0.1:9876 >/dev/null 2>&1"]}
  broker:
    command: sh mqbroker -c /home/rocketmq/conf/broker.conf
    depends_on: {namesrv: {condition: service_healthy}}
    volumes: ["store:/home/rocketmq/store"]
    configs: [{source: broker, target: /home/rocketmq/conf/broker.conf}]
    healthcheck: {test: [CMD-SHELL, "sh mqadmin clusterList -n namesrv:9876 2>/dev/null | grep -q broker-a"]}
  init:
    depends_on: {broker: {condition: service_healthy}}
    command: [sh, /init.sh]
    configs: [{source: init, target: /init.sh}]
  check:
    depends_on: {init: {condition: service_completed_successfully}}
    environment: [NAMESRV_ADDR=namesrv:9876]
    command:
      - sh
      - -ec
      - |
        lockstep send --topic tasks --timeout 90s hello
        lockstep consume --topic tasks --count 1 --timeout 60s | grep hello
configs:
  broker: {content: "brokerName=broker-a\nbrokerIP1=broker\nnamesrvAddr=namesrv:9876\nautoCreateTopicEnable=false\n"}
  init:
    content: |
      set -eu
      at=namesrv:9876
      sh mqadmin clusterList -n $$at | awk 'NR > 1 {print $$1}' | grep -Fxq DefaultCluster
      sh mqadmin updateTopic -n $$at -b broker:10911 -t tasks -r 4 -w 4 -p 6
      sh mqadmin updateTopic -n $$at -c DefaultCluster -t %DLQ%workers -r 1 -w 1
      sh mqadmin updateSubGroup -n $$at -c DefaultCluster -g workers -r 8 \
        -p '{"type":"EXPONENTIAL","exponentialRetryPolicy":{"initial":5000,"max":300000,"multiplier":2}}'
      sh mqadmin topicList -n $$at | grep -Fxq tasks
      sh mqadmin topicRoute -n $$at -t tasks | grep -q '"readQueueNums":4'
