scenario: a Deployment that still selects by the track of another tool, by the number of pods
source: https://github.com/harness/developer-hub/pull/809
with:
  image: ghcr.io/acme/web:2
  deployment: web
  route: replicas
  weights: 25, 50
users: service/web
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web, harness.io/track: stable } }
  template:
    metadata: { labels: { app: web, harness.io/track: stable } }
    spec:
      containers: [{ name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
