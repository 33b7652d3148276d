scenario: the template of a rule of prometheus-adapter is refused with the placeholder for the pods
source: https://github.com/kubernetes-sigs/prometheus-adapter/issues/300
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: rate
      query: |
        sum(rate(http_requests_total{<<.LabelMatchers>>}[2m]))
      min: 1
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
