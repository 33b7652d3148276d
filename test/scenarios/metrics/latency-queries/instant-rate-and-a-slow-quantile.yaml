scenario: a good version passes an instant rate and a quantile that is asked once a minute
source: KiranJinka45/multiAgent, k8s/analysis-template.yaml
with:
  image: ghcr.io/acme/web:2
  deployment: web
  interval: 5m
  metrics: |
    - name: success
      query: |
        sum(irate(http_requests_total{pod=~"{{pods}}", status!~"5.*"}[1m]))
        /
        sum(irate(http_requests_total{pod=~"{{pods}}"}[1m]))
      min: 0.99
      every: 30s
      failure-limit: 2
    - name: p95
      query: |
        histogram_quantile(0.95, sum(rate(http_request_duration_seconds_bucket{pod=~"{{pods}}"}[1m])) by (le))
      max: 0.5
      every: 60s
      failure-limit: 3
users: httproute/web
rps: 10
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers:
      - name: web
        image: ghcr.io/acme/web:1
        ports:
        - {name: http, containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata:
  name: web
  labels: {app: web}
spec:
  selector: {app: web}
  ports:
  - {port: 80, targetPort: http}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: web}
spec:
  parentRefs:
  - {name: web}
  rules:
  - backendRefs:
    - {name: web, port: 80}
