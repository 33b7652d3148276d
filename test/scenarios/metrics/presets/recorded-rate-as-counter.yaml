scenario: a rate that a rule records for each code, and not for each pod, is refused by its name
source: metalmatze/slo-libsonnet slo-libsonnet/slo.libsonnet
with:
  image: registry.example/web:2
  deployment: web
  metrics: |
    - name: errors
      requests: code:http_requests_total:rate:sum{namespace="{{namespace}}", pod=~"{{pods}}"}
      failures: code:http_requests_total:rate:sum{namespace="{{namespace}}", pod=~"{{pods}}", code!~"2.."}
relabel:
  - { source_labels: [__name__], regex: "http_requests_total", target_label: __name__, replacement: "code:http_requests_total:rate:sum" }
  - { source_labels: [pod], target_label: instance }
  - { regex: "pod|namespace|kubernetes_.*|pod_template_hash|app|version", action: labeldrop }
users: httproute/web
ends: rejected metric-not-found
shows: ["code:http_requests_total:rate:sum"]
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
