scenario: "an app with very little traffic is promoted with `on-no-data: ignore`"
source: https://github.com/fluxcd/flagger/issues/1353
base: [deployment-own-registry, service, httproute]
with:
  weights: 5, 10
  interval: 15s
  metrics: |
    - preset: auto
      on-no-data: ignore
rps: 1
users: httproute/web
ends: promoted completed
rules: [preset-auto-selected]
---
kind: HTTPRoute
spec:
  hostnames: [shop.example]
