scenario: a bad version is rolled back by a pod name regex built from `{{deployment}}`
source: https://github.com/fluxcd/flagger/issues/610
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  image: registry.example/web:2-bad50
  metrics: |
    - name: errors
      requests: http_requests_total{kubernetes_pod_name=~"{{ deployment }}-[0-9a-zA-Z]+(-[0-9a-zA-Z]+)"}
      failures: http_requests_total{kubernetes_pod_name=~"{{ deployment }}-[0-9a-zA-Z]+(-[0-9a-zA-Z]+)", code=~"5.."}
users: httproute/web
ends: rolled-back metric-failed
