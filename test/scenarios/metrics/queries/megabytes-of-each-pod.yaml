scenario: memory for each pod is refused with the greatest of them, which does not grow with their number
source: https://grokdatum.github.io/grokdevops-wiki/library/topics/alerting-rules/street_ops
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: memory
      query: |
        sum(container_memory_working_set_bytes{pod=~"{{pods}}"}) by (pod) / 1024 / 1024
      max: 512
relabel:
  - { source_labels: [__name__], regex: http_request_duration_seconds_sum, target_label: __name__, replacement: container_memory_working_set_bytes }
users: httproute/web
ends: rejected metric-invalid
shows: [max(]
rps: 10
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
