scenario: a query that lost the space after `group_left` is refused before the start
source: https://github.com/VictoriaMetrics/VictoriaMetrics/issues/1294
with:
  image: registry.example/web:2
  deployment: web
  metrics: |
    - name: errors
      query: |
        max(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"5.."}[1m]) / ignoring(code, status) group_leftsum without (code, status) (rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[1m])))
      max: 0.01
users: httproute/web
ends: rejected invalid-config
shows:
- without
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
