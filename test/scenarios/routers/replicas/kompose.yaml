scenario: "an app converted by kompose is promoted with `route: replicas`"
source: https://github.com/kubernetes/kompose/issues/154
with:
  image: ghcr.io/acme/web:2
  deployment: web
  route: replicas
  weights: 50
users: service/web
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web, annotations: { kompose.cmd: kompose convert, kompose.version: 1.35.0 }, labels: { io.kompose.service: web } }
spec:
  replicas: 1
  selector: { matchLabels: { io.kompose.service: web } }
  template:
    metadata: { labels: { io.kompose.service: web } }
    spec:
      containers: [{ name: web, image: "ghcr.io/acme/web:1", ports: [{ containerPort: 3000, protocol: TCP }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { type: LoadBalancer, selector: { io.kompose.service: web }, ports: [{ name: "3000", port: 3000, targetPort: 3000 }] }
