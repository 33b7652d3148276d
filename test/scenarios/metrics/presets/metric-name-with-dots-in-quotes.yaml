scenario: a name with the dots of OpenTelemetry judges when it is written in quotes
source: https://github.com/prometheus-community/helm-charts/issues/5787
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  metrics: |
    - name: errors
      requests: '{"http.server.request.duration_seconds_count", pod=~"{{pods}}"}'
      failures: '{"http.server.request.duration_seconds_count", pod=~"{{pods}}", code=~"5.."}'
users: httproute/web
relabel:
  - source_labels:
      - __name__
    regex: http_request_duration_seconds_(.*)
    target_label: __name__
    replacement: http.server.request.duration_seconds_$1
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
