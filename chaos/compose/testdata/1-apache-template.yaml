# The template of apache/rocketmq-docker: two brokers and a proxy, with files below /opt.
services:
  namesrv:
    command: sh mqnamesrv
    volumes: ["namesrv-logs:/home/rocketmq/logs"]
  broker:
    command: sh mqbroker -c /opt/rocketmq-5.3.2/conf/broker.conf
    environment: [NAMESRV_ADDR=namesrv:9876]
    volumes: ["a:/home/rocketmq/store"]
    configs: [{source: a, target: /opt/rocketmq-5.3.2/conf/broker.conf}]
  broker1:
    command: sh mqbroker -c /opt/rocketmq-5.3.2/conf/broker.conf
    environment: [NAMESRV_ADDR=namesrv:9876]
    volumes: ["b:/home/rocketmq/store"]
    configs: [{source: b, target: /opt/rocketmq-5.3.2/conf/broker.conf}]
  proxy:
    command: sh mqproxy -pc /opt/rocketmq-5.3.2/conf/rmq-proxy.json
    depends_on: [broker, broker1]
    environment: [NAMESRV_ADDR=namesrv:9876]
    configs: [{source: proxy, target: /opt/rocketmq-5.3.2/conf/rmq-proxy.json}]
  check:
    environment: [NAMESRV_ADDR=proxy:8080]
    command:
      - sh
      - -ec
      - |
        until [ "$$(mqadmin clusterList -n namesrv:9876 | grep -c 'broker-[ab] .* true$$')" = 2 ]; do sleep 1; done
        [ "$$(mqadmin updateTopic -n namesrv:9876 -c DefaultCluster -t Orders | grep -c success)" = 2 ]
        lockstep send --topic Orders --timeout 90s hello
        lockstep consume --topic Orders --count 1 --timeout 60s | grep hello
configs:
  a: {content: "brokerName = broker-a\nbrokerId = 0\ndeleteWhen = 04\nbrokerRole = ASYNC_MASTER\nflushDiskType = ASYNC_FLUSH\n"}
  b: {content: "brokerName = broker-b\nbrokerId = 0\ndeleteWhen = 04\nbrokerRole = ASYNC_MASTER\nflushDiskType = ASYNC_FLUSH\n"}
  proxy: {content: '{"rocketMQClusterName": "DefaultCluster"}'}
