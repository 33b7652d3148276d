scenario: a hand-made canary Deployment behind the same Service is rejected, and the error suggests `canary-deployment`
source: https://oneuptime.com/blog/post/2026-02-09-canary-deployments-weighted-service-routing/view
with:
  image: ghcr.io/acme/web:2
  deployment: web-app-stable
  route: replicas
  weights: "10, 50"
users: service/web-app
ends: rejected ambiguous-service
rules: [service-shared]
shows: ["canary-deployment: web-app-canary"]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web-app-stable }
spec:
  replicas: 9
  selector: { matchLabels: { app: web-app, track: stable } }
  template:
    metadata: { labels: { app: web-app, track: stable } }
    spec:
      containers: [{ name: app, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web-app-canary }
spec:
  replicas: 1
  selector: { matchLabels: { app: web-app, track: canary } }
  template:
    metadata: { labels: { app: web-app, track: canary } }
    spec:
      containers: [{ name: app, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web-app }
spec: { selector: { app: web-app }, ports: [{ name: http, port: 80, targetPort: http }] }
