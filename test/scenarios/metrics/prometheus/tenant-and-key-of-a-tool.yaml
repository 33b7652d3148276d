scenario: "`tenant-id` and `api-key` as headers are rejected with a 401, and the error shows the `username` syntax"
source: https://github.com/grafana-cold-storage/grizzly/pull/603
base: [deployment, service-numeric-target, httproute, auto-metrics]
with:
  prometheus: "{{store}}"
  prometheus-headers: |
    tenant-id: 123456
    api-key: abcdef12345
users: httproute/web
login: Basic MTIzNDU2OmFiY2RlZjEyMzQ1
ends: rejected metrics-unreachable
rules: [metrics-provider-unreachable]
shows: [HTTP 401, "username: "]
hides: [abcdef12345]
