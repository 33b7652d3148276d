scenario: "a good version is promoted by instant rates that are summed by Deployment"
source: https://github.com/linkerd/linkerd2/issues/687
with:
  image: registry.example/web:2
  deployment: web
  metrics: |
    - name: success
      query: |
        sum(irate(response_total{deployment = "{{deployment}}", direction = "inbound", classification="success"}[30s])) by (deployment)
        / sum(irate(response_total{deployment = "{{deployment}}", direction = "inbound"}[30s])) by (deployment)
      min: 99%
relabel:
  - { source_labels: [__name__], regex: "http_requests_total", target_label: __name__, replacement: "response_total" }
  - { source_labels: [pod], regex: "(.*)-[^-]+-[^-]+", target_label: deployment, replacement: "$1" }
  - { target_label: direction, replacement: "inbound" }
  - { target_label: classification, replacement: "success" }
  - { source_labels: [code], regex: "5..", target_label: classification, replacement: "failure" }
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
