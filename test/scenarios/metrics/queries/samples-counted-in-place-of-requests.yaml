scenario: a share of the numbers of samples, over the range of a dashboard, finds a bad version
source: https://github.com/chainstacklabs/compare-dashboard-functions/pull/85
with:
  image: registry.example/web:2-bad50
  deployment: web
  metrics: |
    - name: errors
      query: |
        sum(count_over_time(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code="200"}[$__range])) / sum(count_over_time(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[$__range]))
      min: 0.95
users: httproute/web
ends: rolled-back metric-failed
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
