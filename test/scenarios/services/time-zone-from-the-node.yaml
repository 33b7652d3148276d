scenario: "an app with a hostPath time zone mount and no route is rejected, and the error suggests `route: replicas`"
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
