scenario: the argument for the Service, written as its placeholder, sends a bad version back
source: SumitDalavi/gitops-progressive-delivery, k8s/analysis-template.yaml
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  interval: 2m
  metrics: |
    - name: success
      query: |
        sum(rate(http_requests_total{status=~"2.*", service="{{service}}"}[2m]))
        /
        sum(rate(http_requests_total{service="{{service}}"}[2m]))
      min: 0.95
      every: 1m
users: httproute/web
rps: 10
relabel:
- source_labels: [pod]
  regex: (web|web-canary)-[a-z0-9]+-[a-z0-9]+
  target_label: service
  replacement: $1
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
