scenario: the fix for a failing stable is promoted by a query over five minutes that knows stable by its name, and the updated stable is judged without the old version
source: an alert's query, with its fixed window, as the limit of a release during an incident
with:
  image: ghcr.io/acme/web:2
  deployment: web
  interval: 1m
  metrics: |
    - name: errors
      query: |
        sum(rate(http_requests_total{workload="{{deployment}}", code=~"5.."}[5m]))
        / sum(rate(http_requests_total{workload="{{deployment}}"}[5m]))
      max: 0.05
users: httproute/web
relabel:
  - { source_labels: [pod], regex: "(.+)-[^-]+-[^-]+", target_label: workload }
ends: promoted completed
hides: [was not judged]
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
          image: "ghcr.io/acme/web:1-bad50"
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
