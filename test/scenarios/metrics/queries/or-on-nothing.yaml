scenario: a bad version goes back by a share that is filled with or on()
source: inno-devops-labs/SRE-Intro, k8s/analysis-template.yaml
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  interval: 60s
  metrics: |
    - name: errors
      query: |
        (
          sum(rate(edge_requests_total{pod=~"{{pods}}",status=~"5.."}[60s]))
          or on() vector(0)
        )
        /
        sum(rate(edge_requests_total{pod=~"{{pods}}"}[60s]))
      max: 0.05
      every: 20s
      failure-limit: 1
relabel:
- source_labels: [__name__]
  regex: http_requests_total
  target_label: __name__
  replacement: edge_requests_total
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
        image: ghcr.io/acme/web:1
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
