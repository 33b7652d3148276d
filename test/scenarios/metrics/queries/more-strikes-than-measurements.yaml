scenario: a tolerance that no step has time to exceed is warned of, with the key that holds
source: Pmacoy/k8s-canary-pipeline, k8s/analysis-template.yaml
with:
  image: ghcr.io/acme/web:2
  deployment: web
  interval: 60s
  command: plan
  metrics: |
    - name: successes
      query: |
        sum(rate(http_requests_total{pod=~"{{pods}}",status!~"5.."}[1m])) / sum(rate(http_requests_total{pod=~"{{pods}}"}[1m]))
      min: 0.95
      every: 30s
      failure-limit: 3
users: httproute/web
ends: planned planned
shows: ['`failure-limit: 3`', '`failed-checks: 4`']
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
