scenario: "alternatives behind a plain = match no series, and the refusal names the label"
source: https://github.com/scality/cloudserver/pull/4116
with:
  image: registry.example/web:2
  deployment: web
  metrics: |
    - name: write time
      query: |
        sum(rate(http_request_duration_seconds_sum{namespace="{{namespace}}", pod=~"{{pods}}", operation="putItem|putBatch"}[1m]))
        / sum(rate(http_request_duration_seconds_count{namespace="{{namespace}}", pod=~"{{pods}}", operation="putItem|putBatch"}[1m]))
      max: 1
relabel:
  - { target_label: operation, replacement: "putItem" }
users: httproute/web
ends: rejected metric-not-found
shows: ['there operation is putItem', 'Write operation=~"putItem|putBatch"']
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
