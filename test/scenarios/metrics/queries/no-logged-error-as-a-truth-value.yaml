scenario: a query that is 1 while no error was logged finds a bad version
source: https://github.com/fluxcd/flagger/issues/1609
with:
  image: registry.example/web:2-bad50
  deployment: web
  metrics: |
    - name: errors
      query: |
        (sum(logback_events_total{namespace="{{namespace}}", pod=~"{{pods}}", level="error"}) or vector(0)) <= bool 0
      min: 1
relabel:
- source_labels:
  - __name__
  regex: http_requests_total
  target_label: level
  replacement: info
- source_labels:
  - __name__
  - code
  regex: http_requests_total;5..
  target_label: level
  replacement: error
- source_labels:
  - __name__
  regex: http_requests_total
  target_label: __name__
  replacement: logback_events_total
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
