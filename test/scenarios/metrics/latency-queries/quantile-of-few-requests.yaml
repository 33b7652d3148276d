scenario: a good version with a request a second passes a limit on its 99th percentile
source: https://github.com/Azure/ARO-HCP/pull/6449
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: latency
      query: |
        histogram_quantile(0.99, sum by (le, cluster, method) (rate(http_request_duration_seconds_bucket{pod=~"{{pods}}"}[5m])))
      max: 1s
  interval: 60s
users: httproute/web
rps: 1
relabel:
  - target_label: cluster
    replacement: west
  - target_label: method
    replacement: GET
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
