scenario: a bad version is rolled back even though stable's pod regex also matches the canary's pods
source: https://github.com/spinnaker/spinnaker.github.io/issues/1292
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  image: registry.example/web:2-bad50
  metrics: |
    - name: errors
      requests: http_requests_total{pod=~"{{deployment}}.*"}
      failures: http_requests_total{pod=~"{{deployment}}.*", code="500"}
users: httproute/web
ends: rolled-back metric-failed
