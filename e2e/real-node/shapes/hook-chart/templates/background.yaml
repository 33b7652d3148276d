apiVersion: apps/v1
kind: Deployment
metadata: { name: worker }
spec:
  replicas: 1
  selector: { matchLabels: { app: worker } }
  template:
    metadata:
      labels: { app: worker }
    spec:
      containers:
        - name: app
          image: "{{ .Values.image }}"
          args: [sh, -c, 'test $FAULT != bad-worker && touch /tmp/up; trap exit TERM; sleep 2147483647 & wait']
          readinessProbe: { exec: { command: [cat, /tmp/up] }, periodSeconds: 5, timeoutSeconds: 5 }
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
