scenario: a bad version is found by a label that says false, which no series of stable has yet
source: https://www.npmjs.com/package/@hono/prometheus
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  metrics: |
    - name: errors
      requests: http_requests_total{pod=~"{{pods}}"}
      failures: http_requests_total{pod=~"{{pods}}", ok="false"}
relabel:
  - { source_labels: [code], regex: '2..', target_label: ok, replacement: 'true' }
  - { source_labels: [code], regex: '[45]..', target_label: ok, replacement: 'false' }
  - { regex: 'code', action: labeldrop }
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
