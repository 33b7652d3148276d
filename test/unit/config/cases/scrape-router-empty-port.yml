inputs:
  scrape-router: "service://traefik/traefik:"
  metrics: "- preset: traefik"
