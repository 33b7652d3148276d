scenario: a variable of the repository that was saved with its quotes is what stands in them
source: https://docs.github.com/actions/learn-github-actions/variables
base: [deployment, service, httproute, auto-metrics]
with:
  interval: '"3s"'
  weights: '"50"'
users: httproute/web
ends: promoted completed
rules: [interval-short, preset-auto-selected]
