scenario: a good version is promoted by successes over a sum of successes and failures that is held above zero
source: https://github.com/tokuhirom/dashyard/pull/70
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: successes
      query: |
        sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"2.."}[5m]))
        / (sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"2.."}[5m])) + sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"5.."}[5m])) > 0) * 100
      min: 99
  no-data-timeout: "1m"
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
    metadata: { labels: { app: web } }
    spec:
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: web, port: 80 }] }] }
