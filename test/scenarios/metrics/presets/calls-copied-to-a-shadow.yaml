scenario: a release through a GRPCRoute that mirrors calls to a shadow Service is promoted
source: https://github.com/envoyproxy/gateway/pull/8541
base: [deployment, service, auto-metrics]
relabel:
  - { source_labels: [__name__], regex: http_requests_total, target_label: __name__, replacement: grpc_server_handled_total }
  - { source_labels: [__name__], regex: http_request_duration_.*, action: drop }
  - { source_labels: [code], target_label: grpc_code }
  - { source_labels: [grpc_code], regex: 5.., target_label: grpc_code, replacement: Internal }
  - { source_labels: [grpc_code], regex: 2.., target_label: grpc_code, replacement: OK }
  - { regex: code|status, action: labeldrop }
users: grpcroute/web
ends: promoted completed
rules: [preset-auto-selected, preset-no-latency]
---
kind: Service
spec:
  ports: [ { name: grpc, port: 80, targetPort: 8080, appProtocol: kubernetes.io/h2c } ]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web-shadow }
spec:
  replicas: 2
  selector: { matchLabels: { app: web-shadow } }
  template:
    metadata: { labels: { app: web-shadow } }
    spec:
      containers: [ { name: web, image: ghcr.io/acme/web:1, ports: [ { name: http, containerPort: 8080 } ] } ]
---
apiVersion: v1
kind: Service
metadata: { name: web-shadow }
spec: { selector: { app: web-shadow }, ports: [ { name: http, port: 80, targetPort: 8080 } ] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: GRPCRoute
metadata: { name: web, annotations: { sandbox/controller: gateway.envoyproxy.io/gatewayclass-controller } }
spec:
  parentRefs: [ { name: web } ]
  rules:
    - filters: [ { type: RequestMirror, requestMirror: { backendRef: { name: web-shadow, port: 80 } } } ]
      backendRefs: [ { name: web, port: 80 } ]
