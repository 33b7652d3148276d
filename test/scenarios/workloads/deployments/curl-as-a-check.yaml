scenario: the curl of a smoke test is told the path that it is here
source: https://github.com/fluxcd/flagger/issues/247
with:
  image: ghcr.io/acme/web:2
  deployment: web
  checks: curl -sf http://web-canary.shop/healthz
hides: [/curl]
ends: rejected invalid-config
shows: ['`/healthz`']
