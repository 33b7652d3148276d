scenario: errors that are filled in with a zero are compared, whatever the capitals
source: https://github.com/argoproj/argo-rollouts/issues/1107
with:
  image: registry.example/web:2
  deployment: web
  metrics: |
    - name: failed share
      query: |-
        (
          (sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[{{window}}])) OR vector(0))
          / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}]))
        ) > bool 0.05
      max: 0
      every: 1s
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
      containers: [{ name: web, image: "registry.example/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules: [{ backendRefs: [{ name: web, port: 80 }] }]
