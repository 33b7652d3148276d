# Sound, and blind: each would let every version pass, or none.
inputs:
  prometheus: service://monitoring/prometheus:9090
  metrics: |
    - name: same for both
      requests: r{app="checkout"}
      failures: r{app="checkout", code=~"5.."}
    - name: same for both, reported only
      requests: r{app="checkout"}
      failures: r{app="checkout", code=~"5.."}
      dry-run: true
    - name: variable
      requests: r{pod=~"{{pods}}", namespace="${NAMESPACE}"}
      failures: r{pod=~"{{pods}}", namespace="${NAMESPACE}", code=~"5.."}
    - name: text
      requests: r{pod=~"{{pods}}", version="1.2.3"}
      failures: r{pod=~"{{pods}}", version="1.2.3", code="4..|5.."}
    - name: share below
      query: sum(rate(r{pod=~"{{pods}}", code!~"5.."}[1m])) / sum(rate(r{pod=~"{{pods}}"}[1m]))
      min: 99.5
    - name: share above
      query: (sum(rate(r{pod=~"{{pods}}", code=~"5.."}[1m])) / sum(rate(r{pod=~"{{pods}}"}[1m])))
      max: 5
    - name: alert below
      query: min(free{pod=~"{{pods}}"}) < 10
      min: 20
    - name: milliseconds
      query: max(wait_seconds{pod=~"{{pods}}"})
      max: 250
      unit: ms
    - name: quantile without
      query: histogram_quantile(0.9, sum without (le) (rate(r_bucket{pod=~"{{pods}}"}[1m])))
      max: 1
    - name: share above, with guards
      query: (sum(rate(r{pod=~"{{pods}}", code=~"5.."}[1m])) or vector(0)) / (sum(rate(r{pod=~"{{pods}}"}[1m])) > 0) OR on() vector(0)
      max: 1
