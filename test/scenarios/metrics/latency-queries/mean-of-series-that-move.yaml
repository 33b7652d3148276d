scenario: a slow version goes back by a mean from which idle series are filtered
source: https://github.com/fluxcd/flux2-monitoring-example/issues/22
with:
  image: ghcr.io/acme/web:2-slow900
  deployment: web
  metrics: |
    - name: mean
      query: |
        sum(rate(http_request_duration_seconds_sum{namespace="{{namespace}}", pod=~"{{pods}}"}[5m]) > 0) by (job)
        / sum(rate(http_request_duration_seconds_count{namespace="{{namespace}}", pod=~"{{pods}}"}[5m]) > 0) by (job)
      max: 300ms
users: httproute/web
ends: rolled-back metric-failed
shows: ["mean"]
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
