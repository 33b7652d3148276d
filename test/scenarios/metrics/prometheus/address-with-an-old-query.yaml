scenario: a pasted request URL with `query` and `time` is accepted as the Prometheus address, and a bad version is rolled back
source: https://github.com/thanos-io/thanos/issues/1778
base: [deployment-own-registry, service-unnamed-port, httproute, auto-metrics]
with:
  image: registry.example/web:2-bad50
  prometheus: "{{store}}/api/v1/query?dedup=true&partial_response=false&query=up&time=2024-03-05T09%3A12%3A00Z"
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
