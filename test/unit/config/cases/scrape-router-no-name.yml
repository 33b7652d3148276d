inputs:
  scrape-router: "service://traefik:9100/metrics"
  metrics: "- preset: traefik"
