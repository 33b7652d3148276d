scenario: a pattern that ends with stable's name never sees the canary, and is refused
source: https://github.com/stefanprodan/podinfo/blob/master/docs/3-monitoring.md
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: errors
      query: |
        sum(irate(http_requests_total{service=~".*web", status=~"5.."}[1m]))
      max: 1
  prometheus: '{{store}}'
relabel:
  - { source_labels: [code], regex: ".+", target_label: service, replacement: web }
users: httproute/web
ends: rejected invalid-config
shows: ['{{pods}}']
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
