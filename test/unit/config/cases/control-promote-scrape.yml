inputs:
  image: ""
  command: promote
  deployment: checkout
  scrape: :9102/metrics
  scrape-router: service://traefik/traefik:9100
