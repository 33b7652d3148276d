inputs:
  scrape-router: ":9100/metrics"
  metrics: "- preset: traefik"
