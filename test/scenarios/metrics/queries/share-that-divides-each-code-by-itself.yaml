scenario: a percentage without sums, in which each failing series is divided by itself, is refused with the sum that it needs
source: https://github.com/prometheus-operator/prometheus-operator/issues/1777
with:
  image: registry.example/web:2
  deployment: web
  metrics: |
    - name: errors
      query: |
        rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"^(?:5..)$"}[5m]) / rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[5m]) * 100
      max: 2
users: httproute/web
ends: rejected metric-invalid
shows:
- sum(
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
