apiVersion: apps/v1
kind: Deployment
metadata: { name: worker }
spec:
  replicas: 1
  minReadySeconds: 10
  selector: { matchLabels: { app: worker } }
  template:
    metadata:
      labels: { app: worker }
    spec:
      containers:
        - name: app
          image: "{{ .Values.image }}"
          args: [sh, -c, 'test $FAULT != bad-worker || exit 1; trap exit TERM; sleep 2147483647 & wait']
          # Without a probe, a crashing container is ready for a moment, and Helm 3's `--wait` ignores minReadySeconds.
          startupProbe: { exec: { command: [sh, -c, 'test $FAULT != bad-worker'] }, periodSeconds: 2, timeoutSeconds: 10 }
          resources: { requests: { cpu: 5m } }
---
apiVersion: batch/v1
kind: CronJob
metadata: { name: tidy }
spec:
  schedule: "17 3 1 1 *"
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: Never
          containers: [{ name: app, image: "{{ .Values.image }}", args: ["true"] }]
