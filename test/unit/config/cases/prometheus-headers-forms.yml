# Argo Rollouts, curl, a list, OpenTelemetry: one of each.
inputs:
  prometheus: https://mimir.example/prometheus
  prometheus-headers: |
    - name: X-Scope-OrgID
      value: tenant_a
    - key: X-Key
      value: f
    -H 'X-Curl: a' --header "X-Long: b"
    - X-List: "c"
    X-Otel-Key=d
    "X-Quoted: e"
