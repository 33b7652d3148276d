scenario: a duration as kubectl prints it of a Canary is read
source: https://docs.flagger.app/usage/how-it-works
base: [deployment, service, httproute, auto-metrics]
with:
  interval: 0m3s
  weights: "50"
users: httproute/web
ends: promoted completed
rules: [interval-short, preset-auto-selected]
