scenario: the five minutes of kubectl rollout status are too few for the usual steps
source: kubectl rollout status --timeout
with:
  image: ghcr.io/acme/web:2
  deployment: web
  timeout: 5m
  weights: ''
  interval: ''
ends: rejected invalid-config
shows: [ready-timeout]
