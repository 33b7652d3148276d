scenario: a metric with a name and a limit, and nothing to ask, is told that it needs a query
source: https://github.com/fluxcd/flagger/issues/1754
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: error-rate
      max: 1
      every: 30s
users: httproute/web
ends: rejected invalid-config
shows: ["query"]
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
        - name: web
          image: "ghcr.io/acme/web:1"
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: 8080 }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules: [{ backendRefs: [{ name: web, port: 80 }] }]
