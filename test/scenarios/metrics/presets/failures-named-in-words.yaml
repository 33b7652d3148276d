scenario: a bad version is found by outcomes in words, of which stable has had none
source: https://github.com/dallay/corvus/pull/745
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  metrics: |
    - name: errors
      requests: memory_requests_total{pod=~"{{pods}}"}
      failures: memory_requests_total{pod=~"{{pods}}", status=~"storage_error|internal_error"}
users: httproute/web
relabel:
  - source_labels:
      - __name__
    regex: http_requests_total
    target_label: __name__
    replacement: memory_requests_total
  - source_labels:
      - code
    regex: 2..
    target_label: status
    replacement: ok
  - source_labels:
      - code
    regex: 5..
    target_label: status
    replacement: internal_error
  - regex: code
    action: labeldrop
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
