# Prints the verdict of the sweep in job.yaml. It fails on a finding or a missing shard.
apiVersion: batch/v1
kind: Job
metadata:
  name: lockstep-merge
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      securityContext: {runAsNonRoot: true, runAsUser: 65534, fsGroup: 65534, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: merge
          image: lockstep-drill:dev # built from the Dockerfile in this folder
          workingDir: /results
          command: [sh, -c]
          args:
            - exec drill merge shard-*.jsonl --junit sweep.xml
          resources:
            requests: {cpu: "1", memory: 1Gi}
            limits: {memory: 2Gi}
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: results, mountPath: /results}
      volumes:
        - name: results
          persistentVolumeClaim: {claimName: lockstep-sweep}
