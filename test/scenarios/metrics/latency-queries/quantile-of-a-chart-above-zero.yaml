scenario: a good version passes a quantile in milliseconds that is filtered by `> 0`
source: https://github.com/openshift/openshift-docs/pull/74412
base: [deployment, service, httproute]
with:
  metrics: |
    - name: p99
      query: |
        histogram_quantile(0.99, sum(rate(http_request_duration_seconds_bucket{namespace="{{namespace}}", pod=~"{{pods}}"}[2m])) by (le, namespace))*1000 > 0
      max: 500
      unit: ms
users: httproute/web
ends: promoted completed
