scenario: a bad version is found by all codes of gRPC but OK
source: https://github.com/prometheus/prometheus/issues/2662
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  metrics: |
    - name: errors
      requests: grpc_server_handled_total{pod=~"{{pods}}"}
      failures: grpc_server_handled_total{pod=~"{{pods}}", grpc_code!="OK"}
relabel:
  - { source_labels: [__name__], regex: http_requests_total, target_label: __name__, replacement: grpc_server_handled_total }
  - { source_labels: [code], regex: 2.., target_label: grpc_code, replacement: OK }
  - { source_labels: [code], regex: 5.., target_label: grpc_code, replacement: Internal }
  - { regex: code|status, action: labeldrop }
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
