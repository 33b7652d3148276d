scenario: a tenant header in AnalysisTemplate `key`/`value` syntax is accepted
source: https://raw.githubusercontent.com/argoproj/argo-rollouts/v1.10.0/docs/analysis/prometheus.md
base: [deployment-own-registry, service-unnamed-port, httproute, auto-metrics]
with:
  prometheus-headers: |
    - key: X-Scope-OrgID
      value: tenant_a
users: httproute/web
ends: promoted completed
rules: [preset-auto-selected]
