scenario: a job that a monitor calls after the Service of stable, left beside the pods, is refused before users move
source: amitopenwriteup/payments-api, k8s/analysis-template.yaml
with:
  image: ghcr.io/acme/web:2
  deployment: web
  interval: 2m
  metrics: |
    - name: errors
      query: |
        sum(rate(http_requests_total{job="web", namespace="{{namespace}}", pod=~"{{pods}}", status=~"5.."}[1m]))
        /
        sum(rate(http_requests_total{job="web", namespace="{{namespace}}", pod=~"{{pods}}"}[1m]))
      max: 0.05
      every: 30s
      failure-limit: 2
users: httproute/web
rps: 10
relabel:
- source_labels: [pod]
  regex: (web|web-canary)-[a-z0-9]+-[a-z0-9]+
  target_label: job
  replacement: $1
- source_labels: [pod]
  regex: (web|web-canary)-[a-z0-9]+-[a-z0-9]+
  target_label: service
  replacement: $1
ends: rejected invalid-config
shows: [job="web"]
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
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {name: web}
spec:
  selector:
    matchLabels: {app: web}
  namespaceSelector:
    matchNames: [shop]
  endpoints:
  - {targetPort: http}
