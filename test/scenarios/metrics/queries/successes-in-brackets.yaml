scenario: a share of 2xx with brackets around each side sends a bad version back
source: JeswinDcoutho/Project2, k8s/analysis-template.yaml
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  interval: 60s
  metrics: |
    - name: success
      query: |
        (
          sum(
            rate(node_http_requests_total{
              namespace="{{namespace}}",
              pod=~"{{pods}}",
              status=~"2.."
            }[1m])
          )
        )
        /
        (
          sum(rate(node_http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[1m]))
        )
      min: 0.95
      every: 15s
      failure-limit: 1
users: httproute/web
rps: 10
relabel:
- source_labels: [__name__]
  regex: http_requests(.*)
  target_label: __name__
  replacement: node_http_requests$1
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
