# They look like those that say nothing, and are fine.
inputs:
  prometheus: service://monitoring/prometheus:9090
  metrics: |
    - name: percentage
      query: sum(rate(r{pod=~"{{pods}}", code!~"5.."}[1m])) / sum(rate(r{pod=~"{{pods}}"}[1m])) * 100
      min: 99.5
    - name: within
      query: sum(rate(r{pod=~"{{pods}}", code!~"5.."}[1m])) / sum(rate(r{pod=~"{{pods}}"}[1m]))
      min: 0.9
      max: 1
    - name: growth
      query: sum(increase(r{pod=~"{{pods}}"}[1h])) / sum(increase(r{pod=~"{{pods}}"}[1m]))
      max: 100
    - name: with traffic only
      query: sum(rate(r{pod=~"{{pods}}"}[1m])) > 0
      max: 100
    - name: alert
      query: sum(rate(r{pod=~"{{pods}}", code=~"5.."}[1m])) > 1
      max: 1
      on-no-data: ignore
    - name: milliseconds
      query: max(wait_seconds{pod=~"{{pods}}"}) * 1000
      max: 250
      unit: ms
    - name: VictoriaMetrics
      query: histogram_quantile(0.9, sum(rate(r_bucket{pod=~"{{pods}}", version="1.2.3"}[1m])) by (vmrange))
      max: 1
    - name: quoted
      query: max(wait_seconds{pod=~"{{pods}}"}) # in quotes
      max: "0.5"
      dry-run: "true"
    - name: with a part of its own
      query: (sum(rate(r{pod=~"{{pods}}", code=~"5.."}[1m])) or vector(1)) / sum(rate(r{pod=~"{{pods}}"}[1m]))
      max: 2
    - name: a share and more
      query: sum(rate(r{pod=~"{{pods}}", code=~"5.."}[1m])) / sum(rate(r{pod=~"{{pods}}"}[1m])) + 1
      max: 1.5
    - name: of all, or of another
      query: sum(errors{namespace="checkout", container="checkout"}) + sum(errors{app="payments"})
      max: 2
