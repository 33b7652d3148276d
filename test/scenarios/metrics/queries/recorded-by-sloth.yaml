scenario: a ratio that a rule should have recorded, and has not, is named
source: https://sloth.dev/examples/default/getting-started/
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: error budget
      query: slo:sli_error:ratio_rate5m{sloth_service="web", sloth_slo="requests-availability"}
      max: 0.01
users: httproute/web
ends: rejected metric-not-found
shows: ["slo:sli_error:ratio_rate5m"]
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
