scenario: no router at all, and no route
source: kubectl create deployment, then kubectl expose --type=LoadBalancer
with:
  image: ghcr.io/acme/web:2
  deployment: web
ends: rejected route-not-found
shows: ['route: replicas']
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 3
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
