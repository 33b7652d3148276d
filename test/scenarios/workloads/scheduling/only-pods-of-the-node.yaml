scenario: a Service that only calls pods of the same node goes by the number of pods, and is warned of
source: https://github.com/fluxcd/flagger/issues/1678
with:
  image: ghcr.io/acme/web:2
  deployment: web
  route: replicas
users: service/web
ends: promoted completed
shows: [internalTrafficPolicy]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata:
      labels: { app: web }
    spec:
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  internalTrafficPolicy: Local
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
