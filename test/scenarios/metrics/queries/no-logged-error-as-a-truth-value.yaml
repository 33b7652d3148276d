scenario: a bad version is rolled back by a `bool` query that is 1 while no error has been logged
source: https://github.com/fluxcd/flagger/issues/1609
base: [deployment-own-registry, service, httproute]
with:
  image: registry.example/web:2-bad50
  metrics: |
    - name: errors
      query: |
        (sum(logback_events_total{namespace="{{namespace}}", pod=~"{{pods}}", level="error"}) or vector(0)) <= bool 0
      min: 1
relabel:
- source_labels:
  - __name__
  regex: http_requests_total
  target_label: level
  replacement: info
- source_labels:
  - __name__
  - code
  regex: http_requests_total;5..
  target_label: level
  replacement: error
- source_labels:
  - __name__
  regex: http_requests_total
  target_label: __name__
  replacement: logback_events_total
- regex: code|status
  action: labeldrop
users: httproute/web
ends: rolled-back metric-failed
