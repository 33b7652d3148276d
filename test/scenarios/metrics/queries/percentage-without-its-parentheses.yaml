scenario: one less a share, times a hundred without parentheses, is never above its limit and is refused
source: https://github.com/xorbitsai/inference/pull/4873
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  metrics: |
    - name: errors
      query: |
        1 - sum(rate(http_requests_total{pod=~"{{pods}}", code!~"5.."}[{{window}}])) / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}])) * 100
      max: 1
users: httproute/web
ends: rejected invalid-config
shows: ["100"]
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
