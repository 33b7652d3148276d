inputs:
  scrape-router: "https://traefik.example.com/metrics"
  metrics: "- preset: traefik"
