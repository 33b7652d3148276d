scenario: a 401 from Prometheus is rejected with a hint about the authentication inputs, not about the address
source: https://github.com/argoproj/argo-rollouts/issues/4385
base: [deployment, service, httproute, auto-metrics]
with:
  prometheus: "{{store}}"
login: Bearer reader
ends: rejected metrics-unreachable
rules: [metrics-provider-unreachable]
shows: [HTTP 401, prometheus-headers, prometheus-login]
hides: [Check the address of the metrics provider]
