scenario: a query with the interval of a panel as its offset is told to leave the offset out
source: https://github.com/VictoriaMetrics/VictoriaMetrics/issues/3045
with:
  image: ghcr.io/acme/web:2
  deployment: web
  interval: 1m
  metrics: |
    - name: errors
      query: |
        sum(sum_over_time(http_requests_total{pod=~"{{pods}}", status=~"5.*"}[5m] offset -$__interval)) / (5*60)
      max: 0.05
users: httproute/web
ends: rejected invalid-config
shows: ["leave this `offset` out"]
hides: ["{{window}}"]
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
          image: "ghcr.io/acme/web:1"
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: 8080 }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules: [{ backendRefs: [{ name: web, port: 80 }] }]
