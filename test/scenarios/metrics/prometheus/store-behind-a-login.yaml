scenario: a store that wants a login is told the inputs for one, and its address is not doubted
source: https://github.com/argoproj/argo-rollouts/issues/4385
base: [deployment, service, httproute, auto-metrics]
with:
  prometheus: "{{store}}"
login: Bearer reader
ends: rejected metrics-unreachable
rules: [metrics-provider-unreachable]
shows: [HTTP 401, prometheus-headers, prometheus-login]
hides: [Check the address of the metrics provider]
