scenario: a label value may contain a dollar sign
source: a route template with a parameter that begins with a dollar sign
with:
  image: registry.example/web:2
  deployment: web
  interval: 30s
  metrics: |
    - name: gate
      query: |
        (sum(rate(http_requests_total{pod=~"{{pods}}",route="/shop/$slug",code=~"5.."}[{{window}}])) or vector(0)) / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}]))
      max: 0.01
relabel:
  - { source_labels: [code], regex: ".+", target_label: route, replacement: "/shop/$$slug" }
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
