scenario: an app that mounts the time zone of its node and has no route is told how to go on
source: Ahoo-Wang/CoSky, k8s/deployment/cosky.yml
base: [deployment, service]
ends: rejected route-not-found
rules: [route-none-found]
shows: ["route: replicas"]
---
kind: Deployment
spec:
  template:
    metadata:
      annotations: {instrumentation.opentelemetry.io/inject-java: 'true'}
    spec:
      volumes:
      - name: zone
        hostPath: {path: /etc/localtime, type: ''}
---
kind: Service
metadata:
  labels: {app: web}
spec:
  ports:
  - {name: rest, port: 80, targetPort: 8080}
