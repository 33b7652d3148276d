scenario: weights that end at 100 are judged up to there
source: https://github.com/fluxcd/flagger/issues/826
base: [deployment, service, httproute, auto-metrics]
with:
  weights: 50, 100
users: httproute/web
ends: promoted completed
rules: [preset-auto-selected]
