scenario: counts by the job that a collector makes of namespace and service are the same for both versions, and refused
source: https://github.com/grafana/mcp-grafana/issues/681
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  metrics: |
    - name: errors
      requests: rate(http_server_request_duration_seconds_count{job="shop/web"}[1h])
      failures: rate(http_server_request_duration_seconds_count{job="shop/web", http_response_status_code=~"5.."}[1h])
relabel:
  - { source_labels: [__name__], regex: http_requests_total, target_label: __name__, replacement: http_server_request_duration_seconds_count }
  - { target_label: job, replacement: shop/web }
  - { source_labels: [code], target_label: http_response_status_code }
users: httproute/web
ends: rejected invalid-config
shows:
  - "{{pods}}"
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
      containers: [{ name: web, image: ghcr.io/acme/web:1, ports: [{ name: http, containerPort: 8080 }] }]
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
