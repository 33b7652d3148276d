scenario: a bad version of an app with django-prometheus is found by its own counter
source: https://github.com/netdata/netdata/issues/10927
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  metrics: |
    - name: errors
      requests: django_http_responses_total_by_status_view_method_total{namespace="{{namespace}}", pod=~"{{pods}}"}
      failures: django_http_responses_total_by_status_view_method_total{namespace="{{namespace}}", pod=~"{{pods}}", status=~"5.."}
relabel:
  - { source_labels: [__name__], regex: http_requests_total, target_label: __name__, replacement: django_http_responses_total_by_status_view_method_total }
  - { source_labels: [__name__], regex: http_request_duration_.*, action: drop }
  - { source_labels: [code], target_label: status }
  - { regex: code, action: labeldrop }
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
