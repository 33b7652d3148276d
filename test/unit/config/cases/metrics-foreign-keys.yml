file: |
  metrics:
    - name: counted
      requests: a{pod=~"{{pods}}"}
      failures: b{pod=~"{{pods}}"}
      bound: 0.5
      failed-checks: 3
      unit: s
    - name: latency
      histogram: b_bucket{pod=~"{{pods}}"}
      max: 0.5
      failure-limit: 1
    - name: measured
      query: c{pod=~"{{pods}}"}
      max: 1
      slo: 99.9%
      bound: 0.5
    - preset: traefik
      every: 5s
      unit: s
