scenario: a bad version is found by what the proxies of Linkerd count for each Deployment
source: https://github.com/linkerd/linkerd2/issues/687
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  metrics: |
    - preset: auto
relabel:
  - { source_labels: [__name__], regex: http_request_duration_.*, action: drop }
  - { source_labels: [__name__], regex: http_requests_total, target_label: __name__, replacement: response_total }
  - { target_label: classification, replacement: success }
  - { source_labels: [code], regex: 5.., target_label: classification, replacement: failure }
  - { target_label: direction, replacement: inbound }
  - { source_labels: [pod], regex: "(.*)-[^-]+-[^-]+", target_label: deployment }
  - { regex: code|status, action: labeldrop }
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
