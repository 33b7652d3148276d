scenario: a good version is promoted by a share that is summed by namespace and job, and is 0 before the first failure
source: https://github.com/Soju06/codex-lb/pull/1522
with:
  image: ghcr.io/acme/web:2
  deployment: web
  interval: 20s
  metrics: |
    - name: error rate
      query: |
        (sum by (namespace, job) (rate(http_requests_total{pod=~"{{pods}}", status=~"5.."}[5m]))
          or 0 * sum by (namespace, job) (rate(http_requests_total{pod=~"{{pods}}"}[5m])))
        / sum by (namespace, job) (rate(http_requests_total{pod=~"{{pods}}"}[5m]))
      max: 5%
users: httproute/web
ends: promoted completed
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
