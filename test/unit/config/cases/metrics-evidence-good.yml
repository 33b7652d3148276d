inputs:
  metrics: |
    - name: errors
      requests: requests_total{pod=~"{{pods}}"}
      failures: requests_total{pod=~"{{pods}}", code=~"5.."}
      ceiling: 2%
      floor: 0.001
    - name: budget
      requests: requests_total{pod=~"{{pods}}"}
      failures: requests_total{pod=~"{{pods}}", code=~"5.."}
      slo: 99.9%
      replica-labels: []
    - name: slower budget
      requests: requests_total{pod=~"{{pods}}"}
      failures: requests_total{pod=~"{{pods}}", code=~"5.."}
      slo: 99 %
      burn-rate: 6
      replica-labels: prometheus, thanos_replica, prometheus
    - name: latency
      histogram: duration_seconds_bucket{pod=~"{{pods}}"}
    - name: slow
      histogram: duration_seconds_bucket{pod=~"{{pods}}"}
      bound: 0.5
      unit: s
      slo: 99%
      on-no-data: ignore
    - preset: traefik
    - name: mesh
      preset: istio
      bound: 250
      ceiling: 0.05
      floor: 0.1%
      on-no-data: fail
      dry-run: true
      replica-labels: [replica]
    - name: saturation
      query: saturation{pod=~"{{pods}}"}
      max: 0.8
      failed-checks: 3
