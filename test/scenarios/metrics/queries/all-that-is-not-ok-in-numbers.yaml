scenario: a share of what is not OK, where the statuses are numbers, counts every request and is refused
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
