# Slips and habits that leave no doubt.
file: |
  metrics:
    - { name: dashboard, max: 1, query: 'sum(rate(x{pod=~"{{pods}}"}[$__rate_interval]))' }
    - { name: flagger, max: 1, query: 'sum(rate(x{pod=~"{{pods}}"}[{{ interval }}]))' }
    - { name: as a text, max: 1, query: 'max(x{pod="{{pods}}", job!="{{pods}}"})' }
    - { name: bare, max: 1, query: 'max(x{pod=~{{pods}}})' }
    - name: rates
      requests: sum(rate(http_requests_total{pod=~"{{pods}}"}[5m]))
      failures: sum by (pod) (increase(http_requests_total{pod=~"{{pods}}", code=~"5.."}[$__range])) or vector(0)
    - name: buckets
      histogram: sum by (le) (rate(http_request_duration_seconds_bucket{pod=~"{{pods}}"}[{{window}}]))
      bound: 500ms
