inputs:
  scrape: auto
  scrape-router: service://traefik/traefik:9100
  metrics: |
    - name: p99
      query: p99{pod=~"{{pods}}"}
      max: 1
