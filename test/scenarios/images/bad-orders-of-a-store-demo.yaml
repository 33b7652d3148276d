scenario: a bad version of a single-pod internal service on `latest`, with probes and an init container, is rolled back
source: Azure-Samples/aks-store-demo, aks-store-quickstart.yaml
base: [auto-metrics]
with:
  image: registry.example/orders:2-bad50
  deployment: orders
  namespace: shop
  route: replicas
  interval: 30s
users: service/orders
ends: rolled-back metric-failed
rules: [image-stable-mutable-tag, preset-auto-selected]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: orders}
spec:
  replicas: 1
  selector:
    matchLabels: {app: orders}
  template:
    metadata:
      labels: {app: orders}
    spec:
      nodeSelector: {kubernetes.io/os: linux}
      initContainers:
      - {name: await-queue, image: registry.example/busybox}
      containers:
      - name: orders
        image: registry.example/orders:latest
        ports:
        - {containerPort: 8080}
        startupProbe:
          httpGet: {path: /health, port: 8080}
          initialDelaySeconds: 3
        readinessProbe:
          httpGet: {path: /health, port: 8080}
          initialDelaySeconds: 3
        livenessProbe:
          httpGet: {path: /health, port: 8080}
          initialDelaySeconds: 3
---
apiVersion: v1
kind: Service
metadata: {name: orders}
spec:
  selector: {app: orders}
  ports:
  - {port: 80, targetPort: 8080}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 1
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers:
      - name: web
        image: registry.example/web:latest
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
