scenario: a good model passes gates on right answers, latency and errors
source: Amodh-Saxena/canaryml-, k8s/analysis-template.yaml
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: accuracy
      query: |
        sum(increase(http_requests_total{code="200", pod=~"{{pods}}"}[2m]))
        /
        sum(increase(http_requests_total{pod=~"{{pods}}"}[2m]))
      min: 0.85
      failure-limit: 1
    - name: p95
      query: |
        histogram_quantile(0.95, sum by (le) (rate(http_request_duration_seconds_bucket{pod=~"{{pods}}"}[2m])))
      max: 0.300
    - name: errors
      query: |
        (sum(rate(http_requests_total{status=~"5..", pod=~"{{pods}}"}[2m])) or vector(0))
        /
        sum(rate(http_requests_total{pod=~"{{pods}}"}[2m]))
      max: 0.02
users: httproute/web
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
metadata: {name: web}
spec:
  selector: {app: web}
  ports:
  - {name: http, port: 80, targetPort: http}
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
