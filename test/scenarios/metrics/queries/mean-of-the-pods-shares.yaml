scenario: a good version without any error is promoted by the mean of the shares of its pods
source: https://agent-zone.pages.dev/knowledge/observability/promql-essentials
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: errors
      query: |
        avg(sum by (pod) (rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", status=~"5.."}[1m]))
        / sum by (pod) (rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[1m])))
      max: 0.05
users: httproute/web
ends: promoted completed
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
