scenario: all less the failed, over the count of a histogram, with the interval of a dashboard, promotes a good version
source: https://github.com/grafana/mimir/pull/8800
with:
  image: registry.example/web:2
  deployment: web
  metrics: |
    - name: successful
      query: |
        ( sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[$__rate_interval])) - sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"5.*"}[$__rate_interval])) ) / sum(rate(http_request_duration_seconds_count{namespace="{{namespace}}", pod=~"{{pods}}"}[$__rate_interval]))
      min: 0.99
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
        image: registry.example/web:1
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
