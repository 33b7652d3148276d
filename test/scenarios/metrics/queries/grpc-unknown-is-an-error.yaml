scenario: gRPC status 2 is an error, not a success
source: https://github.com/grpc/grpc/blob/master/doc/statuscodes.md
with:
  image: registry.example/web:2-bad50
  deployment: web
  interval: 30s
  metrics: |
    - name: gate
      query: |
        (sum(rate(http_requests_total{pod=~"{{pods}}",grpc_status=~"2|4|12|13|14|15"}[{{window}}])) or vector(0)) / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}]))
      max: 0.01
relabel:
  - { source_labels: [code], regex: "2..", target_label: grpc_status, replacement: "0" }
  - { source_labels: [code], regex: "5..", target_label: grpc_status, replacement: "2" }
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
