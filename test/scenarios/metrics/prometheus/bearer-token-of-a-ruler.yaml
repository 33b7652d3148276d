scenario: "a token is given under the key that it has in the configuration of a Thanos Ruler"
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
