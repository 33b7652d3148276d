scenario: a bad version is found by a percentage that is capped against infinity and filled with zeros
source: https://github.com/SigNoz/signoz/issues/1941
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  metrics: |
    - name: errors
      query: |
        max((sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[1m]) OR vector(0)) by (job))*100/sum(rate(http_requests_total{pod=~"{{pods}}"}[1m])) by (job)) < 1000 OR vector(0)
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
