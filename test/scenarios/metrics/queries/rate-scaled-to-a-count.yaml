scenario: "a good version passes `max: 0` on a failure rate that is scaled to a count"
source: https://github.com/ministryofjustice/cloud-platform-environments/pull/28408
base: [deployment, service, httproute]
with:
  metrics: |
    - name: failures
      query: |
        sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"5.."}[5m]))*270
      max: 0
users: httproute/web
ends: promoted completed
