scenario: '`status!="OK"` on numeric status codes is rejected, because it counts every request as a failure'
source: https://github.com/opendatahub-io/odh-dashboard/pull/9274
base: [deployment, service, httproute]
with:
  metrics: |
    - name: errors
      query: |
        (sum(rate(http_requests_total{pod=~"{{pods}}", status!="OK"}[{{window}}])) / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}]))) or vector(0)
      max: 0.05
users: httproute/web
ends: rejected metric-not-found
rules: [selector-keeps-successes, query-stable-beyond-threshold]
shows: [OK, "200"]
