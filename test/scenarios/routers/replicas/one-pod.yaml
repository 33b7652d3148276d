scenario: one pod, and pods as the weight
source: helm create, whose replicaCount is 1
with:
  image: ghcr.io/acme/web:2
  deployment: web
  route: replicas
  weights: "20, 50"
ends: rejected route-unsupported
shows: ['weights: 50']
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 1
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers: [{ name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
