scenario: a variable of a MetricTemplate that was left in the query is named
source: https://github.com/fluxcd/flagger/issues/1553
with:
  image: registry.example/web:2
  deployment: web
  metrics: |
    - name: success-rate
      query: |
        sum(rate(response_total{namespace="{{ namespace }}", deployment=~"{{ deployment }}", direction="{{ variables.direction }}", classification!="failure"}[{{ window }}]))
        / sum(rate(response_total{namespace="{{ namespace }}", deployment=~"{{ deployment }}", direction="{{ variables.direction }}"}[{{ window }}])) * 100
      min: 99
relabel:
  - { source_labels: [__name__], regex: http_request_duration_.*, action: drop }
  - { source_labels: [__name__], regex: "http_requests_total", target_label: __name__, replacement: "response_total" }
  - { source_labels: [pod], regex: "(.*)-[^-]+-[^-]+", target_label: deployment, replacement: "$1" }
  - { target_label: direction, replacement: inbound }
  - { target_label: classification, replacement: success }
  - { source_labels: [code], regex: "5..", target_label: classification, replacement: failure }
users: httproute/web
ends: rejected invalid-config
shows: ["variables.direction"]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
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
metadata:
  name: web
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: web
spec:
  parentRefs: [{ name: web }]
  hostnames: [shop.example]
  rules:
    - backendRefs: [{ name: web, port: 80 }]
