scenario: a bad version is rolled back on a GRPCRoute that routes to two apps by gRPC service name
source: https://github.com/kubernetes-sigs/gateway-api/issues/3229
base: [deployment, service, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
relabel:
  - { source_labels: [__name__], regex: http_requests_total, target_label: __name__, replacement: grpc_server_handled_total }
  - { source_labels: [__name__], regex: http_request_duration_.*, action: drop }
  - { source_labels: [code], target_label: grpc_code }
  - { source_labels: [grpc_code], regex: 5.., target_label: grpc_code, replacement: Internal }
  - { source_labels: [grpc_code], regex: 2.., target_label: grpc_code, replacement: OK }
  - { regex: code|status, action: labeldrop }
users: grpcroute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected, preset-no-latency]
---
kind: Service
spec:
  ports: [{ name: grpc, port: 80, targetPort: http, appProtocol: kubernetes.io/h2c }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: stock }
spec:
  replicas: 2
  selector: { matchLabels: { app: stock } }
  template:
    metadata:
      labels: { app: stock }
    spec:
      containers:
        - name: web
          image: ghcr.io/acme/stock:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: stock }
spec:
  selector: { app: stock }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: GRPCRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules:
    - backendRefs: [{ name: web, port: 80 }]
    - matches: [{ method: { service: acme.stock.v1.Stock } }]
      backendRefs: [{ name: stock, port: 80 }]
