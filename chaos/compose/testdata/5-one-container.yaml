# A name server, a broker and its proxy in one container, which also creates the topic.
services:
  rocketmq:
    entrypoint: [/bin/bash, -c]
    command:
      - |
        sh mqnamesrv &
        sh mqbroker -n 127.0.0.1:9876 --enable-proxy -pc /tmp/rmq-proxy.json &
        until sh mqadmin clusterList -n 127.0.0.1:9876 2>&1 | grep -q DefaultCluster; do sleep 1; done
        sh mqadmin updatetopic -n 127.0.0.1:9876 -c DefaultCluster -t settlements -a +message.type=NORMAL
        $$ROCKETMQ_HOME/bin/mqadmin updateSubGroup -n 127.0.0.1:9876 -c DefaultCluster -g settler
        wait
    configs: [{source: proxy, target: /tmp/rmq-proxy.json}]
    healthcheck:
      test: [CMD, /home/rocketmq/rocketmq-5.5.0/bin/mqadmin, topicRoute, -n, "127.0.0.1:9876", -t, settlements]
  check:
    depends_on: {rocketmq: {condition: service_healthy}}
    environment: [NAMESRV_ADDR=rocketmq:8080]
    command:
      - sh
      - -ec
      - |
        lockstep send --topic settlements --timeout 90s hello
        lockstep consume --topic settlements --count 1 --timeout 60s | grep hello
configs:
  proxy: {content: '{"grpcServerPort": 18081}'}
