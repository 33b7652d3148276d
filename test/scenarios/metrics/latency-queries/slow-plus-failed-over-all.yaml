scenario: a good version is promoted by slow plus failed requests over all, though none has failed yet
source: https://github.com/prometheus-operator/kube-prometheus/issues/1175
with:
  image: ghcr.io/acme/web:2
  deployment: web
  interval: 20s
  metrics: |
    - name: burn rate
      query: |
        (
          (
            # too slow
            sum(rate(http_request_duration_seconds_count{pod=~"{{pods}}"}[{{window}}]))
            -
            sum(rate(http_request_duration_seconds_bucket{pod=~"{{pods}}", le="1"}[{{window}}]))
          )
          +
          sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[{{window}}]))
        )
        /
        sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}]))
      max: 0.01
users: httproute/web
ends: promoted completed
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
      containers: [{ name: web, image: ghcr.io/acme/web:1, ports: [{ name: http, containerPort: 8080 }] }]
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
