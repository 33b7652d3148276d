scenario: a good version without any error is promoted by errors over the sum of errors and successes
source: https://github.com/grafana/rollout-operator/pull/479
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: errors
      query: |
        sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[1m])) / (sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[1m])) + sum(rate(http_requests_total{pod=~"{{pods}}", code=~"2.."}[1m])))
      max: 0.01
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
