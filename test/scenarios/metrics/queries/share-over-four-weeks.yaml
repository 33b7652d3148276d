scenario: the query of an objective over four weeks finds a bad version
source: https://github.com/prometheus/prometheus/issues/7922
with:
  image: registry.example/web:2-bad50
  deployment: web
  metrics: |
    - name: errors
      query: |
        sum(increase(requests_counter{namespace="{{namespace}}", pod=~"{{pods}}", result="error"}[28d])) / sum(increase(requests_counter{namespace="{{namespace}}", pod=~"{{pods}}"}[28d]))
      max: 0.01
relabel:
- source_labels:
  - __name__
  regex: http_requests_total
  target_label: result
  replacement: ok
- source_labels:
  - __name__
  - code
  regex: http_requests_total;5..
  target_label: result
  replacement: error
- source_labels:
  - __name__
  regex: http_requests_total
  target_label: __name__
  replacement: requests_counter
- regex: code|status
  action: labeldrop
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
