scenario: a share of what is not OK, where the statuses are numbers, counts every request and is refused
source: https://github.com/opendatahub-io/odh-dashboard/pull/9274
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: errors
      query: |
        (sum(rate(http_requests_total{pod=~"{{pods}}", status!="OK"}[{{window}}])) / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}]))) or vector(0)
      max: 0.05
users: httproute/web
ends: rejected metric-not-found
shows: ["OK", "200"]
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
