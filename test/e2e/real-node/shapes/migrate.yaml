apiVersion: batch/v1
kind: Job
metadata:
  name: migrate
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      containers: [{ name: app, image: "${image}", args: [sh, -c, 'sleep 2; test $FAULT != bad-migration'] }]
