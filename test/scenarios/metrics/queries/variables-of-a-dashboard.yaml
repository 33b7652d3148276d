scenario: variables in quotes that nothing fills in are refused with the placeholders
source: https://github.com/fluxcd/flagger/issues/752
with:
  image: registry.example/web:2
  deployment: web
  metrics: |
    - name: success rate
      query: |
        sum(rate(http_requests_total{kubernetes_namespace="$namespace", kubernetes_pod_name=~"$workload", code!~"5.*"}[1m]))
        /
        sum(rate(http_requests_total{kubernetes_namespace="$namespace", kubernetes_pod_name=~"$workload"}[1m]))
      min: 0.99
users: httproute/web
ends: rejected invalid-config
shows:
  - "{{namespace}}"
  - "$workload"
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
