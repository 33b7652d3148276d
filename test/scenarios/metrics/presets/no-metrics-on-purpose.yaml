scenario: an empty list of metrics releases nothing unjudged, and is told how to ask for that
source: https://github.com/fluxcd/flagger/issues/1098
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: '[]'
users: httproute/web
ends: rejected invalid-config
shows: ['leave `metrics` out to judge by readiness alone']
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
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules:
    - backendRefs: [{ name: web, port: 80 }]
