scenario: the share of good requests over the 28 days of an objective rolls a bad version back
source: https://github.com/VictoriaMetrics/VictoriaMetrics/issues/1215
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  metrics: |
    - name: availability
      query: |
        sum(rate(http_requests_total{pod=~"{{pods}}", code!~"5.."}[28d])) / sum(rate(http_requests_total{pod=~"{{pods}}", code!~"4.."}[28d]))
      min: 0.999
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
