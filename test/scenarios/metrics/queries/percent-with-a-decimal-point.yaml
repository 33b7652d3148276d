scenario: a success rate times 100.0 keeps its limit of 99%
source: a success rate whose factor is written as a float
with:
  image: registry.example/web:2-bad50
  deployment: web
  interval: 30s
  metrics: |
    - name: gate
      query: |
        100.0 * sum(rate(http_requests_total{pod=~"{{pods}}",outcome="SUCCESS"}[{{window}}])) / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}]))
      min: 99%
relabel:
  - { source_labels: [code], regex: "2..", target_label: outcome, replacement: SUCCESS }
  - { source_labels: [code], regex: "5..", target_label: outcome, replacement: SERVER_ERROR }
users: httproute/web
ends: rolled-back metric-failed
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
