scenario: headers nested under a `headers` key, as in Helm values, are sent to Prometheus
source: https://github.com/fluxcd/flagger/issues/1782
base: [deployment, service, httproute, auto-metrics]
with:
  prometheus: "{{store}}"
  prometheus-headers: |
    headers:
      X-Scope-OrgID: "shop"
      Authorization: "Bearer sandbox-reader-52be07a1"
users: httproute/web
login: "Bearer sandbox-reader-52be07a1"
ends: promoted completed
rules: [preset-auto-selected]
hides: [sandbox-reader-52be07a1]
