scenario: a share that sums only the status away has a value for each pod, and is refused before the start
source: https://pcatests.com/training/basic-querying/one-to-one-matching
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: errors
      query: |
        sum without(status) (rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", status="500"}[5m]))
        / sum without(status) (rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[5m]))
      max: 0.01
relabel:
  - { regex: "code", action: labeldrop }
users: httproute/web
ends: rejected metric-invalid
shows: ["sum"]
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
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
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
