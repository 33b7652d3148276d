scenario: failures that are neither successes nor redirects find a bad version
source: https://www.developerload.com/correctly-detecting-a-change-in-a-prometheus-count-metric
with:
  image: registry.example/web:2-bad50
  deployment: web
  metrics: |
    - name: errors
      requests: http_server_requests_seconds_count{namespace="{{namespace}}", pod=~"{{pods}}"}
      failures: http_server_requests_seconds_count{namespace="{{namespace}}", pod=~"{{pods}}", outcome!="REDIRECTION", outcome!="SUCCESS"}
relabel:
- source_labels:
  - __name__
  regex: http_requests_total
  action: drop
- source_labels:
  - __name__
  regex: http_request_duration_seconds_(.*)
  target_label: __name__
  replacement: http_server_requests_seconds_$1
- source_labels:
  - code
  regex: 2..
  target_label: outcome
  replacement: SUCCESS
- source_labels:
  - code
  regex: 5..
  target_label: outcome
  replacement: SERVER_ERROR
- regex: code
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
