scenario: a version that never answers half of its requests is rolled back when `failures` includes Istio's response code 0
source: https://github.com/Kuadrant/kuadrant-operator/pull/2165
base: [deployment, service-numeric-target]
with:
  image: registry.example/web:2-bad50
  route: virtualservice/web
  interval: 30s
  metrics: |
    - name: errors
      requests: istio_requests_total{reporter="source", destination_service="{{service}}.{{namespace}}.svc.cluster.local"}
      failures: istio_requests_total{reporter="source", destination_service="{{service}}.{{namespace}}.svc.cluster.local", response_code=~"0|5.."}
users: virtualservice/web
ends: rolled-back metric-failed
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
  replacement: source
- target_label: request_protocol
  replacement: http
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
- source_labels:
  - code
  regex: '500'
  target_label: response_code
  replacement: '0'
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
        - {containerPort: 8080}
---
apiVersion: networking.istio.io/v1beta1
kind: VirtualService
metadata: {name: web}
spec:
  hosts: [shop.example]
  gateways: [istio-system/public]
  http:
  - route:
    - destination:
        host: web
        port: {number: 80}
