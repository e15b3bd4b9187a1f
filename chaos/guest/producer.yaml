# Sends through the proxies, for an hour of the guest's clock at least, and logs what is acknowledged.
apiVersion: v1
kind: Pod
metadata: {name: producer}
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: 1
  securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
  containers:
    - name: producer
      image: lockstep:old
      securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
      env: [{name: LOCKSTEP_CREDENTIALS, value: /etc/lockstep-secrets/tools.yml}]
      command: [sh, -c]
      args:
        - for i in `seq 1800`; do lockstep send --namesrv mq-proxy:8080 --topic Orders --timeout 10s m$i && echo acknowledged m$i; sleep 2; done
      volumeMounts: [{name: secrets, mountPath: /etc/lockstep-secrets}]
  volumes: [{name: secrets, secret: {secretName: mq-security}}]
