scenario: a Service that also calls pods which are not ready goes by the number of pods, and is warned of
source: https://github.com/OffchainLabs/community-helm-charts/pull/41
with:
  image: ghcr.io/acme/web:2
  deployment: web
  route: replicas
ends: promoted completed
shows: ['publishNotReadyAddresses']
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
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
  publishNotReadyAddresses: true
