scenario: an app that mounts the time zone of its node and has no route is told how to go on
source: Ahoo-Wang/CoSky, k8s/deployment/cosky.yml
with:
  image: ghcr.io/acme/web:2
  deployment: web
ends: rejected route-not-found
shows: ['route: replicas']
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
      annotations: {instrumentation.opentelemetry.io/inject-java: 'true'}
    spec:
      containers:
      - name: web
        image: ghcr.io/acme/web:1
        ports:
        - {name: http, containerPort: 8080}
      volumes:
      - name: zone
        hostPath: {path: /etc/localtime, type: ''}
---
apiVersion: v1
kind: Service
metadata:
  name: web
  labels: {app: web}
spec:
  selector: {app: web}
  ports:
  - {name: rest, port: 80, targetPort: 8080}
