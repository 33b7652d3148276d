scenario: a bad version goes back though two bad measurements are tolerated
source: Pmacoy/k8s-canary-pipeline, k8s/analysis-template.yaml
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  interval: 60s
  metrics: |
    - name: successes
      query: |
        sum(rate(links_requests_total{pod=~"{{pods}}",status!~"5.."}[1m]))
        /
        sum(rate(links_requests_total{pod=~"{{pods}}"}[1m]))
      min: 0.95
      every: 15s
      failure-limit: 2
relabel:
- source_labels: [__name__]
  regex: http_requests_total
  target_label: __name__
  replacement: links_requests_total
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
