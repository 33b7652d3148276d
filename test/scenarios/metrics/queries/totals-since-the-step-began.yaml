scenario: a bad version with two requests a second is found by its totals since the step began
source: https://github.com/argoproj/argo-rollouts/issues/179
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  interval: 60s
  metrics: |
    - name: successes
      query: |
        sum(increase(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code!~"5.."}[{{window}}])) / sum(increase(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[{{window}}]))
      min: 0.95
users: httproute/web
rps: 2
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
