file: |
  metrics:
    - name: three
      requests: a
      histogram: b_bucket
      preset: traefik
    - name: latency and query
      histogram: b_bucket{pod=~"{{pods}}"}
      query: c
    - name: nothing
      dry-run: true
    - name: misspelt
      histogramm: b_bucket
    - name: half misspelt
      requests: a{pod=~"{{pods}}"}
      failurs: b{pod=~"{{pods}}"}
    - query: up{pod=~"{{pods}}"}
      max: 1
