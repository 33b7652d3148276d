scenario: the exporter of nginx counts no codes, so failures by a code are refused
source: https://github.com/nginx/nginx-prometheus-exporter/issues/796
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: errors
      requests: nginx_http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}
      failures: nginx_http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", status=~"5.."}
relabel:
  - { source_labels: [__name__], regex: http_requests_total, target_label: __name__, replacement: nginx_http_requests_total }
  - { source_labels: [__name__], regex: http_request_duration_.*, action: drop }
  - { regex: code|status, action: labeldrop }
users: httproute/web
ends: rejected metric-not-found
shows: ['status']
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
