scenario: "a bound of half a second is refused where the first bucket ends at five"
source: https://github.com/stacklok/toolhive/issues/3680
with:
  image: registry.example/web:2-slow900
  deployment: web
  metrics: |
    - name: latency
      histogram: web_request_duration_seconds_bucket{namespace="{{namespace}}", pod=~"{{pods}}"}
      bound: 500ms
relabel:
  - { source_labels: [__name__], regex: "http_request_duration_seconds_(.*)", target_label: __name__, replacement: "web_request_duration_seconds_$1" }
  - { source_labels: [le], regex: "0\\..*|1|2\\.5", action: drop }
users: httproute/web
ends: rejected metric-invalid
shows: ["bound", "latency"]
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
