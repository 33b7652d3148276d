inputs:
  scrape-router: "of"
  metrics: "- preset: traefik"
