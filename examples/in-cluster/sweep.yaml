# Every minute, analyses the paused canaries of this namespace, and recovers rollouts whose runner has died.
# It uses the releases' ServiceAccount, from rbac.yaml or from the RBAC file that `init` wrote.
apiVersion: batch/v1
kind: CronJob
metadata: { name: canary-sweep, namespace: shop }
spec:
  schedule: "* * * * *"
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 60
  successfulJobsHistoryLimit: 5
  failedJobsHistoryLimit: 3
  jobTemplate:
    spec:
      backoffLimit: 0 # the next sweep is the retry
      activeDeadlineSeconds: 3600 # a Job whose pod never starts would block all later ones
      template:
        metadata:
          labels:
            app.kubernetes.io/name: canary-rollout
            sidecar.istio.io/inject: "false" # a sidecar can keep the Job from completing
          annotations: { linkerd.io/inject: disabled }
        spec:
          serviceAccountName: canary-rollout
          restartPolicy: Never
          enableServiceLinks: false
          terminationGracePeriodSeconds: 300 # lets a rollback finish
          securityContext:
            runAsNonRoot: true
            seccompProfile: { type: RuntimeDefault }
          containers:
            - name: canary-rollout
              image: ghcr.io/OWNER/canary-rollout:v1 # pin it by digest: docs/guides/in-cluster.md
              args:
                - sweep
                - --prometheus=service://monitoring/prometheus:9090
              resources:
                requests: { cpu: 50m, memory: 192Mi }
                limits: { memory: 512Mi }
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: { drop: [ALL] }
              volumeMounts:
                - { name: tmp, mountPath: /tmp }
          volumes:
            - { name: tmp, emptyDir: { sizeLimit: 64Mi } }
---
# In addition to a release's permissions, a sweep has to find the open rollouts and their locks.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: canary-sweep, namespace: shop }
rules:
  - { apiGroups: [""], resources: [configmaps], verbs: [list] }
  - { apiGroups: [coordination.k8s.io], resources: [leases], verbs: [list] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: canary-sweep, namespace: shop }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: canary-sweep }
subjects: [{ kind: ServiceAccount, name: canary-rollout, namespace: shop }]
