scenario: a bad version of a Java app without probes, ports or a route is rolled back
source: 2024Simi/Simi-backend, k8s/base/deployment.yaml
base: [auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web-deploy
  route: replicas
users: service/web-svc
ends: rolled-back metric-failed
rules: [preset-auto-selected]
---
apiVersion: v1
kind: Secret
metadata: {name: web}
stringData: {key: made-up-4410}
---
apiVersion: v1
kind: Secret
metadata: {name: pull}
stringData: {key: made-up-4410}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web-deploy
  labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/managed-by: kubectl}
spec:
  replicas: 2
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers:
      - name: web
        image: ghcr.io/acme/web:1
        envFrom:
        - secretRef: {name: web}
      imagePullSecrets:
      - {name: pull}
---
apiVersion: v1
kind: Service
metadata: {name: web-svc}
spec:
  type: NodePort
  selector: {app: web}
  ports:
  - {name: http, port: 80, targetPort: 8080}
