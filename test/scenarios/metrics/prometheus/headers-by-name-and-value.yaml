scenario: headers as a list of `name`/`value` pairs are sent to Prometheus
source: https://github.com/argoproj/argo-rollouts/issues/2925
base: [deployment, service, httproute, auto-metrics]
with:
  prometheus: "{{store}}"
  prometheus-headers: |
    - name: X-Scope-OrgID
      value: shop
    - name: Authorization
      value: Bearer sandbox-reader-52be07a1
users: httproute/web
login: "Bearer sandbox-reader-52be07a1"
ends: promoted completed
rules: [preset-auto-selected]
hides: [sandbox-reader-52be07a1]
