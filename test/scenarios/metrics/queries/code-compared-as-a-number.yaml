scenario: a code that is compared as a number is refused with the pattern for it
source: https://github.com/prometheus-community/helm-charts/issues/4598
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: errors
      query: |
        sum(rate(http_requests_total{pod=~"{{pods}}", code>="500"}[1m])) / sum(rate(http_requests_total{pod=~"{{pods}}"}[1m]))
      max: 0.01
users: httproute/web
ends: rejected invalid-config
shows: ["code=~\"5..\""]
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
