scenario: a blue-green release that starts with a small canary weight before the full switch is promoted
source: https://github.com/fluxcd/flagger/issues/468
base: [deployment, service, httproute]
with:
  weights: 20
  strategy: blue-green
  keep-stable: 5s
users: httproute/web
ends: promoted completed
