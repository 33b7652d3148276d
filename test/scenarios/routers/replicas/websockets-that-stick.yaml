scenario: a Service that keeps each client on a pod, for websockets, by the number of pods
source: Socket.IO on several pods, with sessionAffinity
with:
  image: ghcr.io/acme/web:2
  deployment: web
  route: replicas
  weights: 50
rps: 20
users: service/web
ends: promoted completed
shows: ['ClientIP']
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
        - { name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }], sessionAffinity: ClientIP }
