scenario: a version that fails every request is rolled back by a share of successes, of which it has no series
source: the success rate as Flagger's and Argo Rollouts' examples write it, and a version that cannot reach its database
with:
  image: ghcr.io/acme/web:2-bad100
  deployment: web
  metrics: |
    - name: successes
      query: |
        sum(rate(http_requests_total{pod=~"{{pods}}", code!~"5.."}[{{window}}]))
        / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}])) * 100
      min: 99
users: httproute/web
ends: rolled-back metric-failed
shows: [counted as no successes]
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
