scenario: all traffic at once after a small share, as with Blue/Green of others
source: https://github.com/fluxcd/flagger/issues/468
base: [deployment, service, httproute]
with:
  weights: 20
  strategy: blue-green
  keep-stable: 5s
users: httproute/web
ends: promoted completed
