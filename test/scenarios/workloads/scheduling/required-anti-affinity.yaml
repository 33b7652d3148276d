scenario: "pods with required anti-affinity on a label that the canary shares are promoted with `route: replicas`"
source: kubernetes.io, "Assigning Pods to Nodes", the web-store example
with:
  image: nginx:1.29.1-alpine
  deployment: web-server
  route: replicas
  weights: 25, 50
users: service/web-server
ends: promoted completed
rules: [pod-anti-affinity]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web-server }
spec:
  replicas: 3
  selector: { matchLabels: { app: web-store } }
  template:
    metadata: { labels: { app: web-store } }
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - labelSelector: { matchExpressions: [{ key: app, operator: In, values: [web-store] }] }
              topologyKey: kubernetes.io/hostname
      containers: [{ name: web-app, image: "nginx:1.29.0-alpine", ports: [{ containerPort: 80 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web-server }
spec: { selector: { app: web-store }, ports: [{ port: 80 }] }
