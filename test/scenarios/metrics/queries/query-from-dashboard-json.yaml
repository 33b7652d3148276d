scenario: a query with the backslashes that the JSON of a dashboard has before its quotes finds a bad version
source: https://github.com/opendatahub-io/kserve/pull/1457
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  metrics: |
    - name: errors
      query: |
        100 * (sum(rate(http_requests_total{pod=~\"{{pods}}\", code=~\"5..\"}[1m])) / (sum(rate(http_requests_total{pod=~\"{{pods}}\"}[1m])) > 0))
      max: 5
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
      containers: [{ name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }]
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
