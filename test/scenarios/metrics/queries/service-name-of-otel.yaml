scenario: a query by the name that OpenTelemetry gives to both versions is refused with the placeholder
source: https://opentelemetry.io/docs/specs/semconv/resource/#service
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  weights: "5"
  metrics: |
    - name: error rate
      query: |
        sum(rate(http_requests_total{service_name="web", code=~"5.."}[1m])) / sum(rate(http_requests_total{service_name="web"}[1m]))
      max: 0.05
relabel:
  - { target_label: service_name, replacement: web }
users: httproute/web
ends: rejected invalid-config
shows: ["{{pods}}"]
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
      containers: [{ name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }]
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
