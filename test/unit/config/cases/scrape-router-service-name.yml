inputs:
  scrape-router: "service://traefik/trae_fik:9100"
  metrics: "- preset: traefik"
