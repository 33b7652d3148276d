scenario: a good version passes a median that is compared with NaN to be rid of it
source: https://github.com/prometheus/prometheus/issues/6780
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: median
      query: |
        histogram_quantile(0.5, sum by (le) (rate(http_request_duration_seconds_bucket{pod=~"{{pods}}"}[{{window}}]))) != NaN
      max: 0.2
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
        - { name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }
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
