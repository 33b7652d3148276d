scenario: a slow version is rolled back by the percentile of its slowest route
source: https://whlapinel.github.io/learning-plan/distributed-systems/phase6/week2/day09.html
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  image: registry.example/web:2-slow900
  metrics: |
    - name: slowest route
      query: |
        topk(1, histogram_quantile(0.99, sum by (route, le) (rate(request_duration_seconds_bucket{namespace="{{namespace}}", pod=~"{{pods}}"}[5m]))))
      max: 400ms
relabel:
  - { source_labels: [__name__], regex: "http_request_duration_seconds_(.*)", target_label: __name__, replacement: "request_duration_seconds_$1" }
  - { target_label: route, replacement: "/items/{id}" }
users: httproute/web
ends: rolled-back metric-failed
