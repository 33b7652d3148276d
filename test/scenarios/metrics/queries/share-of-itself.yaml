scenario: a success rate that divides all requests by all requests is always 1, and is refused
source: an AnalysisTemplate called success-rate that sums by job, in a public repository
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  metrics: |
    - name: success
      query: |
        sum(irate(http_requests_total{pod=~"{{pods}}"}[1m])) by (job) / sum(irate(http_requests_total{pod=~"{{pods}}"}[1m])) by (job)
      min: 0.95
users: httproute/web
ends: rejected invalid-config
shows: ["always"]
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
