scenario: a trailing comma in a selector is accepted, as in Prometheus
source: https://github.com/fluxcd/flagger/issues/839
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  metrics: |
    - name: errors
      requests: http_requests_total{pod=~"{{pods}}",}
      failures: |
        http_requests_total{
          pod=~"{{pods}}",
          code=~"5.*",
        }
users: httproute/web
ends: promoted completed
