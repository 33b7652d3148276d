scenario: "`preset: auto` recognises a counter prefixed with the Deployment's name, with `_` for its hyphen"
source: terzey/web-svc, helm/grafana/http-request-rate-5xx.libsonnet
base: [auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: cart-svc
users: httproute/cart-svc
relabel:
  - source_labels:
      - __name__
    regex: http_requests_total
    target_label: __name__
    replacement: cart_svc_http_request_count_total
  - source_labels:
      - __name__
    regex: http_request_duration.*
    action: drop
  - source_labels:
      - code
    target_label: status_code
  - regex: code|status
    action: labeldrop
ends: rolled-back metric-failed
rules: [preset-auto-selected, preset-no-latency]
shows: [cart_svc_http_request_count_total]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: cart-svc }
spec:
  replicas: 2
  selector: { matchLabels: { app: cart-svc } }
  template:
    metadata: { labels: { app: cart-svc } }
    spec:
      containers:
        - { name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }
---
apiVersion: v1
kind: Service
metadata: { name: cart-svc }
spec: { selector: { app: cart-svc }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: cart-svc }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: cart-svc, port: 80 }] }] }
