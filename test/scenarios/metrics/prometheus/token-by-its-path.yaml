scenario: "a token file path as a header fails to authenticate, and a warning suggests `Authorization: Bearer`"
source: https://github.com/pyrra-dev/pyrra/pull/1540
base: [deployment, service, httproute, auto-metrics]
with:
  prometheus: "{{store}}"
  prometheus-headers: |
    bearer-token-path: /var/run/secrets/store/token
users: httproute/web
login: "Bearer sandbox-reader-52be07a1"
ends: rejected metrics-unreachable
rules: [metrics-provider-unreachable, headers-suspect]
shows: ["Authorization: Bearer"]
hides: [sandbox-reader-52be07a1]
