scenario: a bad version is found by a pattern for the names of its pods
source: https://github.com/fluxcd/flagger/issues/610
with:
  image: registry.example/web:2-bad50
  deployment: web
  metrics: |
    - name: errors
      requests: http_requests_total{kubernetes_pod_name=~"{{ deployment }}-[0-9a-zA-Z]+(-[0-9a-zA-Z]+)"}
      failures: http_requests_total{kubernetes_pod_name=~"{{ deployment }}-[0-9a-zA-Z]+(-[0-9a-zA-Z]+)", code=~"5.."}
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
