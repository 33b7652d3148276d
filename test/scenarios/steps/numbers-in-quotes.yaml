scenario: numbers in quotes in the config file are numbers
source: https://github.com/Azure/k8s-deploy/issues/155
with:
  image: registry.example/web:2
users: httproute/web
files:
  .github/canary.yml: |
    deployment: web
    weights: ["20", "50"]
    min-requests: "20"
    metrics:
      - name: failed share
        query: |
          sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[{{window}}]))
            / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}]))
        max: "0.05"
        every: 1s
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
