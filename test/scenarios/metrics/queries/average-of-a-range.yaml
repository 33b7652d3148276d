scenario: an average of a range of a gauge is refused with the words of the store
source: https://github.com/prometheus/prometheus/issues/2048
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: memory
      query: |
        avg(process_resident_memory_bytes{pod=~"{{pods}}"}[1m])
      max: 512Mi
users: httproute/web
relabel:
  - source_labels:
      - __name__
    regex: http_request_duration_seconds_sum
    target_label: __name__
    replacement: process_resident_memory_bytes
ends: rejected metric-invalid
shows:
  - got range vector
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
