scenario: a bad version is found although stable's pattern matches its pods too
source: https://github.com/spinnaker/spinnaker.github.io/issues/1292
with:
  image: registry.example/web:2-bad50
  deployment: web
  metrics: |
    - name: errors
      requests: http_requests_total{pod=~"{{deployment}}.*"}
      failures: http_requests_total{pod=~"{{deployment}}.*", code="500"}
users: httproute/web
ends: rolled-back metric-failed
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
