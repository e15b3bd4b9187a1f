# An init container that repeats updateTopic until it prints "success".
services:
  mq-namesrv:
    command: sh mqnamesrv
    environment: [JAVA_OPT_EXT=-server -Xms256m -Xmx256m -Xmn128m]
  mq-broker:
    command: sh mqbroker
    depends_on: [mq-namesrv]
    environment: [NAMESRV_ADDR=mq-namesrv:9876, JAVA_OPT_EXT=-server -Xms512m -Xmx512m -Xmn256m]
  mq-proxy:
    command: sh mqproxy
    depends_on: [mq-namesrv, mq-broker]
    environment: [NAMESRV_ADDR=mq-namesrv:9876]
  init:
    depends_on: [mq-namesrv, mq-broker, mq-proxy]
    command:
      - sh
      - -c
      - |
        set -e
        until ./mqadmin updateTopic -n mq-namesrv:9876 -t Events -c DefaultCluster -r 8 -w 8 | grep success; do sleep 1; done
        ./mqadmin updateTopic -n mq-namesrv:9876 -t Later -c DefaultCluster -r 8 -w 8 -a +message.type=DELAY | grep success
        ./mqadmin updateSubGroup -n mq-namesrv:9876 -c DefaultCluster -g Target -r 176 | grep success
  check:
    depends_on: {init: {condition: service_completed_successfully}}
    environment: [NAMESRV_ADDR=mq-namesrv:9876]
    command:
      - sh
      - -ec
      - |
        lockstep admin group list | grep 'Target .* 176'
        lockstep admin topic create Later --type DELAY # fails if the topic has another type
        lockstep send --topic Events --timeout 90s hello
        lockstep consume --topic Events --count 1 --timeout 60s | grep hello
