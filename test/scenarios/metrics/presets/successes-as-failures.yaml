scenario: successes in the place of failures are refused, because all of stable would have failed
source: https://docs.flagger.app/usage/metrics
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: success rate
      requests: http_requests_total{pod=~"{{pods}}"}
      failures: http_requests_total{pod=~"{{pods}}", code=~"2.."}
users: httproute/web
rps: 300
ends: rejected metric-invalid
shows: ["100 %"]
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
