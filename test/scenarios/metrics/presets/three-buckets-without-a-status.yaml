scenario: a slow version of an app with FastAPI is found in a histogram of three buckets
source: https://github.com/LAION-AI/Open-Assistant/pull/1426
with:
  image: ghcr.io/acme/web:2-slow
  deployment: web
  metrics: |
    - preset: auto
  interval: 20s
users: httproute/web
relabel:
  - source_labels:
      - le
    regex: 0\.0.*|0\.25|2\.5|5|10
    action: drop
  - source_labels:
      - le
    regex: "1"
    target_label: le
    replacement: "1.0"
  - source_labels:
      - code
    regex: (.).*
    target_label: status
    replacement: $1xx
  - source_labels:
      - __name__
    regex: http_request_duration.*
    target_label: status
    replacement: ""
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
