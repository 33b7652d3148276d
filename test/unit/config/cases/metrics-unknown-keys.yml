file: |
  metrics:
    - name: p99
      query: up{pod=~"{{pods}}"}
      max-incerase: 20%
      max: 1
      fail-checks: 3
    - preset: traefik
      ceilling: 2%
      burnrate: 3
