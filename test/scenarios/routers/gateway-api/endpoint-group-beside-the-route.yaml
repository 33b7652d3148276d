scenario: a Service that a load balancer of Google also reaches by its own endpoint group is warned of
source: https://github.com/GoogleCloudPlatform/gke-autoneg-controller/issues/86
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
users: httproute/web
ends: promoted completed
shows:
  - autoneg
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
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata:
  name: web
  annotations:
    cloud.google.com/neg: '{"exposed_ports":{"80":{"name":"web-neg"}}}'
    controller.autoneg.dev/neg: '{"backend_services":{"80":[{"name":"web","max_rate_per_endpoint":100}]}}'
    controller.autoneg.dev/neg-status: '{"backend_services":{"80":{"web":{"name":"web","max_rate_per_endpoint":100}}},"network_endpoint_groups":{"80":"web-neg"},"zones":["europe-west1-b"]}'
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: web, port: 80 }] }] }
