scenario: "`bearer_token`, as in a Thanos Ruler configuration, is accepted in `prometheus-headers`"
source: https://github.com/thanos-io/thanos/issues/5263
base: [deployment-own-registry, service-unnamed-port, httproute, auto-metrics]
with:
  prometheus: "{{store}}"
  prometheus-headers: |
    bearer_token: "sandbox-reader-7c41d9e2"
users: httproute/web
ends: promoted completed
rules: [headers-suspect, preset-auto-selected]
login: "Bearer sandbox-reader-7c41d9e2"
hides: [sandbox-reader-7c41d9e2]
