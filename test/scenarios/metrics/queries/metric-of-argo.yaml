scenario: the metric of an AnalysisTemplate is refused with this action's keys
source: https://raw.githubusercontent.com/argoproj/argo-rollouts/v1.10.0/docs/analysis/prometheus.md
with:
  image: registry.example/web:2
  deployment: web
  metrics: |
    - name: success-rate
      interval: 5m
      successCondition: result[0] >= 0.95
      failureLimit: 3
      query: |
        sum(rate(http_requests_total{pod=~"{{pods}}", code!~"5.*"}[5m]))
          / sum(rate(http_requests_total{pod=~"{{pods}}"}[5m]))
users: httproute/web
ends: rejected invalid-config
shows:
  - "did you mean `every`"
  - "`min`"
  - "did you mean `failure-limit`"
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers: [{ name: web, image: "registry.example/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules: [{ backendRefs: [{ name: web, port: 80 }] }]
