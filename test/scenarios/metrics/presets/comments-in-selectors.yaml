scenario: PromQL comments in `requests` and `failures` are accepted
source: https://github.com/prometheus/prometheus/issues/2855
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  metrics: |
    - name: errors
      requests: |
        http_requests_total{pod=~"{{pods}}"} # all
      failures: |
        # only what users notice
        http_requests_total{pod=~"{{pods}}", code=~"5.."} # no 404
users: httproute/web
ends: promoted completed
