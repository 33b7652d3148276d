scenario: a query that gives a number for each pod is refused with how to make one of them
source: https://github.com/fluxcd/flagger/issues/610
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: success rate
      query: |
        rate(http_requests_total{pod=~"{{pods}}", code!~"5.."}[1m])
          / rate(http_requests_total{pod=~"{{pods}}"}[1m])
      min: 0.99
users: httproute/web
ends: rejected metric-invalid
shows: ["pod", "sum("]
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
      containers: [{ name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }]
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
