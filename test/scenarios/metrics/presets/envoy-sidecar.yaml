scenario: a bad version is found by what its Envoy sidecar counts of the requests that come in
source: https://github.com/envoyproxy/envoy/issues/17370
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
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
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
        - { name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }
        - { name: envoy, image: "envoyproxy/envoy:v1.34.1", ports: [{ name: ingress, containerPort: 10000 }, { name: admin, containerPort: 9901 }] }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: ingress }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: web, port: 80 }] }] }
