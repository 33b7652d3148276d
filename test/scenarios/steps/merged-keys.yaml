scenario: a config file that uses YAML anchors and merge keys for steps and metrics is accepted
source: https://yaml.org/type/merge.html
base: [deployment, service, httproute]
with:
  weights: ""
  interval: ""
files:
  .github/canary.yml: "steps:\n  - &step { weight: 20, interval: 3s }\n  - { <<: *step, weight: 50 }\nmetrics:\n  - &errors\n    name: errors\n    requests: http_requests_total{pod=~\"{{pods}}\"}\n    failures: http_requests_total{pod=~\"{{pods}}\", code=~\"5..\"}\n  - <<: *errors\n    name: server errors\n    failures: http_requests_total{pod=~\"{{pods}}\", code=\"500\"}\n"
users: httproute/web
ends: promoted completed
rules: [interval-short]
