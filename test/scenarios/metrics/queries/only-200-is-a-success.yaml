scenario: a share of the status 200 alone sends a bad version back after three bad measurements are forgiven
source: changken/eks-app, k8s/analysis-template.yaml
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  interval: 3m
  metrics: |
    - name: success
      query: |
        sum(rate(own_http_requests_total{status="200", pod=~"{{pods}}"}[2m]))
        /
        sum(rate(own_http_requests_total{pod=~"{{pods}}"}[2m]))
      min: 0.95
      every: 30s
      failure-limit: 3
users: httproute/web
rps: 10
relabel:
- source_labels: [__name__]
  regex: http_requests(.*)
  target_label: __name__
  replacement: own_http_requests$1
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
