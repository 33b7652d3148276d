scenario: a bad version is found where the probes of Actuator are left out of what counts
source: https://github.com/spring-projects/spring-framework/issues/31367
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  metrics: |
    - name: errors
      requests: http_server_requests_seconds_count{pod=~"{{pods}}", uri!~"/actuator.*"}
      failures: http_server_requests_seconds_count{pod=~"{{pods}}", uri!~"/actuator.*", status=~"5.."}
relabel:
  - { source_labels: [__name__], regex: http_request_duration_seconds_(.*), target_label: __name__, replacement: http_server_requests_seconds_$1 }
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
      containers: [{ name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }]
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
