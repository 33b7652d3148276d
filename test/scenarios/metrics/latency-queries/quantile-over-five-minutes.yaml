scenario: a good version passes a quantile over five minutes in a step of ninety seconds
source: asainov1/Rag-node-k8s, k8s/analysis-template.yaml
with:
  image: ghcr.io/acme/web:2
  deployment: web
  interval: 90s
  metrics: |
    - name: p95
      query: |
        histogram_quantile(0.95, sum(rate(http_server_request_duration_seconds_bucket{pod=~"{{pods}}"}[5m])) by (le))
      max: 0.5
      every: 30s
users: httproute/web
rps: 10
relabel:
- source_labels: [__name__]
  regex: http_request_duration(.*)
  target_label: __name__
  replacement: http_server_request_duration$1
ends: promoted completed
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
