scenario: a good version passes a rate of failures that is scaled to a count and may not exceed 0
source: https://github.com/ministryofjustice/cloud-platform-environments/pull/28408
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: failures
      query: |
        sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"5.."}[5m]))*270
      max: 0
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
