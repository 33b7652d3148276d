inputs:
  scrape-router: "service://traefik/traefik:9100/metrics#x"
  metrics: "- preset: traefik"
