scenario: "a share whose two sums keep different labels never has a value, and is refused"
source: https://github.com/prometheus/prometheus/issues/17032
with:
  image: registry.example/web:2
  deployment: web
  metrics: |
    - name: answered well
      query: |
        100 * (sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code="200"}[1m])) by (job, code)
        / (sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[1m])) by (namespace, job) or vector(1)))
      min: 99
users: httproute/web
ends: rejected metric-not-found
shows: ["answered well"]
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
      containers: [{ name: web, image: "registry.example/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules: [{ backendRefs: [{ name: web, port: 80 }] }]
