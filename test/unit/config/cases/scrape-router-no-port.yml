inputs:
  scrape-router: "service://traefik/traefik/metrics"
  metrics: "- preset: traefik"
