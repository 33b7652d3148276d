scenario: an app whose times are a summary in microseconds is judged by its failures, and told what is not judged
source: https://github.com/kolide/fleet/pull/680
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
relabel:
  - { source_labels: [__name__], regex: .*_bucket, action: drop }
  - { source_labels: [__name__], regex: 'http_request_duration_seconds(.*)', target_label: __name__, replacement: 'http_request_duration_microseconds$1' }
users: httproute/web
ends: promoted completed
shows: ["histogram"]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata:
      labels: { app: web }
    spec:
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules:
    - backendRefs: [{ name: web, port: 80 }]
