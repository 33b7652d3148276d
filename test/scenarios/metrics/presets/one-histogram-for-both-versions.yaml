scenario: a histogram that is the same for both versions, and alone judges, is refused with the placeholder
source: docs/metrics/prometheus.md, with the selector of a dashboard
with:
  image: registry.example/web:2
  deployment: web
  metrics: |
    - name: latency
      histogram: http_request_duration_seconds_bucket{namespace="shop"}
users: httproute/web
ends: rejected invalid-config
shows: ["compares the same counts with themselves", "{{pods}}"]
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
      containers: [{ name: web, image: "registry.example/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules: [{ backendRefs: [{ name: web, port: 80 }] }]
