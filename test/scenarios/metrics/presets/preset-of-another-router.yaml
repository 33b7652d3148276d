scenario: the preset of a router that nobody scrapes is refused, and leads on
source: https://github.com/fluxcd/flagger/issues/1330
base: [deployment, service, httproute]
with:
  metrics: |
    - preset: traefik
users: httproute/web
ends: rejected metric-not-found
rules: [preset-no-data]
shows: [traefik_service_requests_total, "preset: auto"]
