scenario: a bad version is rolled back by its Envoy sidecar's counter of incoming requests
source: https://github.com/envoyproxy/envoy/issues/17370
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  metrics: |
    - name: errors
      requests: envoy_http_downstream_rq_xx{namespace="{{namespace}}", pod=~"{{pods}}", envoy_http_conn_manager_prefix="ingress_http"}
      failures: envoy_http_downstream_rq_xx{namespace="{{namespace}}", pod=~"{{pods}}", envoy_http_conn_manager_prefix="ingress_http", envoy_response_code_class="5"}
relabel:
  - { source_labels: [__name__], regex: http_requests_total, target_label: __name__, replacement: envoy_http_downstream_rq_xx }
  - { source_labels: [__name__], regex: http_request_duration_.*, action: drop }
  - { source_labels: [code], target_label: envoy_response_code_class }
  - { source_labels: [envoy_response_code_class], regex: "(.).*", target_label: envoy_response_code_class }
  - { target_label: envoy_http_conn_manager_prefix, replacement: ingress_http }
  - { regex: code|status, action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
---
kind: Deployment
spec:
  template:
    spec:
      containers:
        - { name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }
        - { name: envoy, image: "envoyproxy/envoy:v1.34.1", ports: [{ name: ingress, containerPort: 10000 }, { name: admin, containerPort: 9901 }] }
---
kind: Service
spec: { ports: [{ name: http, port: 80, targetPort: ingress }] }
