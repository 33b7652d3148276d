apiVersion: batch/v1
kind: Job
metadata: { name: migrate, annotations: { helm.sh/hook: "pre-install,pre-upgrade" } }
spec:
  template:
    spec:
      restartPolicy: Never
      containers: [{ name: migrate, image: "ghcr.io/acme/api:{{ .Values.tag }}" }]
---
apiVersion: v1
kind: Pod
metadata: { name: chart-test, annotations: { helm.sh/hook: test } }
spec:
  restartPolicy: Never
  containers: [{ name: test, image: "ghcr.io/acme/test:1" }]
