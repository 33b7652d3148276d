inputs:
  image: ""
  command: abort
  scrape: "/metrics"
  scrape-router: service://traefik
  odds: sure
