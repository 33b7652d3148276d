scenario: a query on the OpenTelemetry `service_name` that both versions share stops a bad version
source: https://opentelemetry.io/docs/specs/semconv/resource/#service
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  weights: "5"
  metrics: |
    - name: error rate
      query: |
        sum(rate(http_requests_total{service_name="web", code=~"5.."}[1m])) / sum(rate(http_requests_total{service_name="web"}[1m]))
      max: 0.05
relabel:
  - { target_label: service_name, replacement: web }
users: httproute/web
ends: rolled-back metric-failed
