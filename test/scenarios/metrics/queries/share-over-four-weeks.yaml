scenario: a bad version is rolled back by an SLO error ratio of `increase` over 28 days
source: https://github.com/prometheus/prometheus/issues/7922
base: [deployment-own-registry, service, httproute]
with:
  image: registry.example/web:2-bad50
  metrics: |
    - name: errors
      query: |
        sum(increase(requests_counter{namespace="{{namespace}}", pod=~"{{pods}}", result="error"}[28d])) / sum(increase(requests_counter{namespace="{{namespace}}", pod=~"{{pods}}"}[28d]))
      max: 0.01
relabel:
- source_labels:
  - __name__
  regex: http_requests_total
  target_label: result
  replacement: ok
- source_labels:
  - __name__
  - code
  regex: http_requests_total;5..
  target_label: result
  replacement: error
- source_labels:
  - __name__
  regex: http_requests_total
  target_label: __name__
  replacement: requests_counter
- regex: code|status
  action: labeldrop
users: httproute/web
ends: rolled-back metric-failed
rules: [selector-unknown-value]
