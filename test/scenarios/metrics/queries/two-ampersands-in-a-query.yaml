scenario: a query that joins its parts as an expression of Grafana does is refused
source: https://github.com/grafana/grafana/issues/40392
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: errors
      query: |
        sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[1m])) &&
        sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"4..|5..", code!="404"}[1m])) / sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[1m])) * 100
      max: 1
users: httproute/web
ends: rejected invalid-config
shows: ["metrics:3:", "unexpected `&`"]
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
