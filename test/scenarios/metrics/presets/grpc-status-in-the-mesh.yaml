scenario: "`preset: istio` rolls back a bad gRPC version whose HTTP status is always 200"
source: https://github.com/kiali/kiali/issues/2457
base: [deployment, service]
with:
  image: registry.example/web:2-bad50
  route: virtualservice/web
  interval: 30s
  metrics: |
    - preset: istio
users: virtualservice/web
ends: rolled-back metric-failed
rules: [preset-no-latency]
relabel:
- source_labels:
  - __name__
  regex: http_request_duration_.*
  action: drop
- source_labels:
  - __name__
  regex: http_requests_total
  target_label: __name__
  replacement: istio_requests_total
- target_label: reporter
  replacement: destination
- target_label: request_protocol
  replacement: grpc
- source_labels:
  - code
  regex: (.*)
  target_label: response_code
  replacement: $1
- target_label: destination_workload_namespace
  replacement: shop
- target_label: destination_service_namespace
  replacement: shop
- source_labels:
  - pod
  regex: (.*)-[^-]+-[^-]+
  target_label: destination_workload
  replacement: $1
- source_labels:
  - pod
  regex: (.*)-[^-]+-[^-]+
  target_label: destination_service_name
  replacement: $1
- source_labels:
  - pod
  regex: (.*)-[^-]+-[^-]+
  target_label: destination_service
  replacement: $1.shop.svc.cluster.local
- target_label: response_code
  replacement: '200'
- source_labels:
  - code
  regex: '200'
  target_label: grpc_response_status
  replacement: '0'
- source_labels:
  - code
  regex: '500'
  target_label: grpc_response_status
  replacement: '13'
- regex: code|status
  action: labeldrop
---
kind: Deployment
spec:
  template:
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {containerPort: 50051}
---
kind: Service
spec:
  ports:
  - {name: grpc, port: 50051, targetPort: 50051}
---
apiVersion: networking.istio.io/v1beta1
kind: VirtualService
metadata: {name: web}
spec:
  hosts: [web]
  gateways: [mesh]
  http:
  - route:
    - destination: {host: web}
