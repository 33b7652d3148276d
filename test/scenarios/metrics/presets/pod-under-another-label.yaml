scenario: a bad version is found where the store calls the pods kubernetes_pod_name
source: https://github.com/fluxcd/flagger/pull/386
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  metrics: |
    - name: errors
      requests: http_requests_total{kubernetes_namespace="{{namespace}}", kubernetes_pod_name=~"{{pods}}"}
      failures: http_requests_total{kubernetes_namespace="{{namespace}}", kubernetes_pod_name=~"{{pods}}", code=~"5.."}
relabel:
  - { source_labels: [__name__], regex: http_requests_total, target_label: __name__, replacement: http_requests_total }
  - { source_labels: [__name__], regex: http_request_duration_.*, action: drop }
  - { source_labels: [code], target_label: code }
  - { regex: pod|namespace, action: labeldrop }
  - { regex: status, action: labeldrop }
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
      containers:
        - { name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }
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
