scenario: a good version passes a share whose zero lacks the label that both sides are summed by
source: https://github.com/kubernetes-sigs/kubernetes-mixin/issues/865
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: errors
      query: |
        (sum by (namespace) (rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[{{window}}])) or vector(0)) / sum by (namespace) (rate(http_requests_total{pod=~"{{pods}}"}[{{window}}]))
      max: 0.01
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
