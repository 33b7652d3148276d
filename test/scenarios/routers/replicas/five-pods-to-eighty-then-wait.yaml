scenario: "five pods with `route: replicas` step through 20%, 50% and 80%, and pause at `until: 80`"
source: https://github.com/argoproj/argo-rollouts/issues/1068
base: [deployment-own-registry, service, auto-metrics]
with:
  service: web
  route: replicas
  weights: 20, 50, 80
  until: 80
users: service/web
ends: paused paused
rules: [preset-auto-selected]
---
kind: Deployment
spec:
  replicas: 5
  strategy: { rollingUpdate: { maxSurge: 5, maxUnavailable: 0 } }
---
apiVersion: v1
kind: Service
metadata:
  name: web-preview
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
