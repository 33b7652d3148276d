scenario: a good version of an app with Fiber, which writes its own name into the label service, is released unwarned
source: https://github.com/mynaparrot/plugNmeet-server/pull/6
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: errors
      requests: http_requests_total{service="web", pod=~"{{pods}}"}
      failures: http_requests_total{service="web", pod=~"{{pods}}", status_code=~"5.."}
users: httproute/web
relabel:
  - target_label: service
    replacement: web
  - source_labels:
      - code
    target_label: status_code
  - regex: code|status
    action: labeldrop
ends: promoted completed
hides:
  - ServiceMonitor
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
