scenario: a tenth of six pods is one pod beside them, where a quarter may be unavailable
source: https://github.com/argoproj/argo-rollouts/issues/1726
with:
  image: registry.example/web:2
  deployment: web
  route: replicas
  weights: 10, 20, 50
  metrics: |
    - preset: auto
users: service/web
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 6
  strategy:
    rollingUpdate: {maxSurge: 0, maxUnavailable: 25%}
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
  ports:
  - {name: http, port: 80, targetPort: 8080}
