scenario: "`preset: traefik` is rejected when Traefik is not scraped, and the error suggests `preset: auto`"
source: https://github.com/fluxcd/flagger/issues/1330
base: [deployment, service, httproute]
with:
  metrics: |
    - preset: traefik
users: httproute/web
ends: rejected metric-not-found
rules: [preset-no-data]
shows: [traefik_service_requests_total, "preset: auto"]
