scenario: a bad version is found by a success rate that leaves out the class 5
source: an AnalysisTemplate called canary-success-rate for App Mesh, in a public repository
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  metrics: |
    - name: success
      query: |
        sum(irate(http_requests_total{pod=~"{{pods}}", envoy_response_code_class!~"5"}[1m])) / sum(irate(http_requests_total{pod=~"{{pods}}"}[1m]))
      min: 0.90
      failure-limit: 0
relabel:
  - { source_labels: [code], regex: "(.)..", target_label: envoy_response_code_class, replacement: $1 }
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
      containers: [{ name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: web, port: 80 }] }] }
