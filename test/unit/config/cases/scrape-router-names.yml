inputs:
  scrape-router: "service://Traefik/traefik:9100"
  metrics: "- preset: traefik"
