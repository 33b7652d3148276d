scenario: a bad version goes back at its fifth bad measurement while its step waits for an approval
source: https://github.com/fluxcd/flagger/issues/1801
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  weights: ""
  interval: ""
  steps: |
    - { weight: 10, interval: 20s, approval: true }
    - { weight: 20, interval: 20s, approval: true }
  metrics: |
    - name: errors
      query: |
        sum(rate(http_requests_total{pod=~"{{pods}}", status="500"}[{{window}}])) / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}])) * 100
      max: 1
      failed-checks: 5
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
      containers: [{ name: web, image: ghcr.io/acme/web:1, ports: [{ name: http, containerPort: 8080 }] }]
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
