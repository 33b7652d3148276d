scenario: a good version is promoted by the ratio of requests that are slower than a bucket boundary
source: https://github.com/slok/sloth/issues/231
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  metrics: |
    - name: slow share
      query: |
        1 - (
          sum(rate(http_request_duration_seconds_bucket{pod=~"{{pods}}", le="0.5"}[{{window}}]))
          /
          (sum(rate(http_request_duration_seconds_count{pod=~"{{pods}}"}[{{window}}]) > 0) or vector(1))
        )
      max: 0.05
      every: 1s
users: httproute/web
ends: promoted completed
