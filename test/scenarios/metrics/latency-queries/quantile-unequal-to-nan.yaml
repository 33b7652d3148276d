scenario: a good version passes a median that is filtered by `!= NaN`
source: https://github.com/prometheus/prometheus/issues/6780
base: [deployment, service, httproute]
with:
  metrics: |
    - name: median
      query: |
        histogram_quantile(0.5, sum by (le) (rate(http_request_duration_seconds_bucket{pod=~"{{pods}}"}[{{window}}]))) != NaN
      max: 0.2
users: httproute/web
ends: promoted completed
