inputs:
  image: ""
  command: promote
  scrape: "/metrics"
  odds: sure
