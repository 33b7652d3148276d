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
