scenario: a bad version is found by all server errors but two, on every route but that of the probes
source: https://github.com/grafana/mimir/pull/9004
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  metrics: |
    - name: errors
      requests: store_request_duration_seconds_count{pod=~"{{pods}}", route!~"ready|debug_pprof"}
      failures: store_request_duration_seconds_count{pod=~"{{pods}}", route!~"ready|debug_pprof", status_code=~"5..", status_code!~"529|598"}
users: httproute/web
relabel:
  - source_labels:
      - __name__
    regex: http_requests_total
    action: drop
  - source_labels:
      - __name__
    regex: http_request_duration_seconds_(.*)
    target_label: __name__
    replacement: store_request_duration_seconds_$1
  - source_labels:
      - code
    target_label: status_code
  - target_label: route
    replacement: api_push
  - regex: code|status
    action: labeldrop
ends: rolled-back metric-failed
hides:
  - can match nothing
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
