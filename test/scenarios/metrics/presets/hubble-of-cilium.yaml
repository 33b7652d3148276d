scenario: a bad version is found by what Hubble counts on the nodes
source: https://github.com/fluxcd/flagger/issues/1427
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  metrics: |
    - name: errors
      requests: hubble_http_requests_total{destination_namespace="{{namespace}}", destination_pod=~"{{pods}}"}
      failures: hubble_http_requests_total{destination_namespace="{{namespace}}", destination_pod=~"{{pods}}", status=~"5.*"}
relabel:
  - { source_labels: [__name__], regex: http_request_duration_.*, action: drop }
  - { source_labels: [__name__], regex: http_requests_total, target_label: __name__, replacement: hubble_http_requests_total }
  - { source_labels: [pod], target_label: destination_pod }
  - { source_labels: [namespace], target_label: destination_namespace }
  - { regex: code|pod|namespace, action: labeldrop }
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
