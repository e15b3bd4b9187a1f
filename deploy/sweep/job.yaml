# A sweep in eight shards. When it has ended, apply merge.yaml. See docs/test/sweeps.md.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: lockstep-sweep
spec:
  accessModes: [ReadWriteMany]
  resources:
    requests: {storage: 5Gi}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: lockstep-sweep
spec:
  completionMode: Indexed
  completions: 8 # the N of --shard I/N below
  parallelism: 8
  activeDeadlineSeconds: 14400
  backoffLimitPerIndex: 2
  podFailurePolicy:
    rules:
      - action: FailIndex # a finding or a usage error would only repeat
        onExitCodes: {operator: In, values: [1, 2]}
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      securityContext: {runAsNonRoot: true, runAsUser: 65534, fsGroup: 65534, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: sweep
          image: lockstep-drill:dev # built from the Dockerfile in this folder
          workingDir: /results
          command: [sh, -c]
          args:
            - |
              shard=$((JOB_COMPLETION_INDEX + 1))
              exec drill sweep --drill R --seeds 1..100000 --fresh --shard "$shard/8" --jobs 2 --json "shard-$shard.jsonl" --plans plans
          resources:
            requests: {cpu: "2", memory: 1Gi}
            limits: {memory: 2Gi}
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: results, mountPath: /results}
      volumes:
        - name: results
          persistentVolumeClaim: {claimName: lockstep-sweep}
