scenario: "`preset: auto` rolls back a bad version of a Go gRPC server"
source: https://github.com/projectcontour/contour/pull/1692
base: [auto-metrics]
with:
  image: ghcr.io/acme/users:2-bad50
  deployment: users
relabel:
  - { source_labels: [__name__], regex: http_requests_total, target_label: __name__, replacement: grpc_server_handled_total }
  - { source_labels: [__name__], regex: http_request_duration_.*, action: drop }
  - { source_labels: [code], target_label: grpc_code }
  - { source_labels: [grpc_code], regex: 5.., target_label: grpc_code, replacement: Internal }
  - { source_labels: [grpc_code], regex: 2.., target_label: grpc_code, replacement: OK }
  - { regex: code|status, action: labeldrop }
users: grpcroute/users
ends: rolled-back metric-failed
rules: [preset-auto-selected, preset-no-latency]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: users }
spec:
  replicas: 2
  selector: { matchLabels: { app: users } }
  template:
    metadata: { labels: { app: users } }
    spec:
      containers:
        - { name: users, image: "ghcr.io/acme/users:1", ports: [{ name: grpc, containerPort: 9000 }] }
---
apiVersion: v1
kind: Service
metadata: { name: users }
spec: { selector: { app: users }, ports: [{ name: grpc, port: 9000, targetPort: grpc, appProtocol: kubernetes.io/h2c }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: GRPCRoute
metadata: { name: users }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: users, port: 9000 }] }] }
