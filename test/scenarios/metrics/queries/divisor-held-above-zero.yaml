scenario: a good version passes a share whose divisor is held above zero
source: Sagar2005918/easy-devops-platform, k8s/analysis-template.yaml
with:
  image: ghcr.io/acme/web:2
  deployment: web
  interval: 90s
  metrics: |
    - name: errors
      query: |
        (sum(rate(app_answers_total{status=~"5..",pod=~"{{pods}}"}[2m])) or vector(0))
        /
        clamp_min((sum(rate(app_answers_total{pod=~"{{pods}}"}[2m])) or vector(0)), 0.001)
      max: 0.05
      every: 30s
      failure-limit: 2
users: httproute/web
rps: 10
relabel:
- source_labels: [__name__]
  regex: http_requests(.*)
  target_label: __name__
  replacement: app_answers$1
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
