# The roles of Apache's entry point, and a store that belongs to RocketMQ's user.
services:
  namesrv:
    command: nameserver
  owner:
    user: root
    command: chown -R rocketmq:rocketmq /store
    volumes: ["store:/store"]
  private:
    user: root
    command: chmod 755 /store
    volumes: ["store:/store"]
  refused:
    depends_on: {owner: {condition: service_completed_successfully}, private: {condition: service_completed_successfully}}
    volumes: ["store:/home/rocketmq/store"]
    command: [sh, -c, 'sh mqbroker 2>&1 | grep -F ''write user: "3000:3000"''']
  broker:
    user: "3000:3000"
    depends_on: {refused: {condition: service_completed_successfully}}
    environment: [NODE_ROLE=broker, NAMESRV_ADDR=namesrv:9876]
    volumes: ["store:/home/rocketmq/store"]
    healthcheck: {test: [CMD-SHELL, "sh mqadmin brokerStatus -b 127.0.0.1:10911 | grep -q 'brokerActive *: true'"]}
  check:
    depends_on: {broker: {condition: service_healthy}}
    environment: [NAMESRV_ADDR=namesrv:9876]
    volumes: ["store:/store"]
    user: "3000:3000"
    command:
      - sh
      - -ec
      - |
        lockstep send --topic Orders --timeout 90s hello
        head -c 100000 /store/commitlog/00000000000000000000 | grep -c hello
