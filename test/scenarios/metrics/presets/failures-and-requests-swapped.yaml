scenario: requests and failures that have changed places are refused with what has no data
source: https://github.com/redhat-appstudio/o11y/pull/110
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: errors
      requests: http_requests_total{pod=~"{{pods}}", code=~"5.."}
      failures: http_requests_total{pod=~"{{pods}}"}
users: httproute/web
ends: rejected metric-not-found
shows: ["`requests`", "code"]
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
