scenario: a slow version is found by a percentile of buckets that has no rate
source: https://github.com/samber/awesome-prometheus-alerts/issues/181
with:
  image: ghcr.io/acme/web:2-slow
  deployment: web
  metrics: |
    - name: p90
      query: histogram_quantile(0.9, sum(http_request_duration_seconds_bucket{namespace="{{namespace}}", pod=~"{{pods}}"}) by (le)) * 1e+03
      max: 100
      every: 1s
users: httproute/web
ends: rolled-back metric-failed
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata:
      labels: { app: web }
    spec:
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules:
    - backendRefs: [{ name: web, port: 80 }]
