scenario: a success rate with its limit on the wrong side is refused with the right one
source: https://github.com/argoproj/argo-rollouts/issues/363
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: success rate
      query: sum(rate(http_requests_total{pod=~"{{pods}}", code!~"5.."}[1m])) / sum(rate(http_requests_total{pod=~"{{pods}}"}[1m]))
      max: 0.99
users: httproute/web
ends: rejected invalid-config
shows: ["min: 0.99"]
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
