# Lockstep's own Compose file.
include: [../../../deploy/compose.yaml]
services:
  check:
    environment: [NAMESRV_ADDR=namesrv:9876]
    depends_on: {namesrv: {condition: service_healthy}, broker-2: {condition: service_healthy}}
    command:
      - sh
      - -ec
      - |
        lockstep admin doctor --wait 2m
        lockstep send --topic Orders --timeout 60s hello
        lockstep consume --topic Orders --count 1 --timeout 60s | grep hello
