scenario: a missing Deployment is rejected when k8s-deploy created only its canary, and the error names that canary
source: https://github.com/Azure/k8s-deploy/issues/40
base: [auto-metrics]
with:
  image: registry.example/web:2
  deployment: web
  namespace: shop
  route: replicas
users: service/web
ends: rejected deployment-not-found
rules: [deployment-missing]
shows: [web-canary]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web-canary}
spec:
  replicas: 1
  selector:
    matchLabels: {app: web, workflow/version: canary}
  template:
    metadata:
      labels: {app: web, workflow/version: canary}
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
  - {port: 80, targetPort: 8080}
  type: LoadBalancer
