scenario: if `max-increase` has no stable errors to compare with, the app's error rate stops a bad version
source: https://github.com/spinnaker/kayenta/issues/377
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  metrics: |
    - name: errors
      query: |
        sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"5.."}[1m]))
      max-increase: 10%
  no-data-timeout: "30s"
users: httproute/web
ends: rolled-back metric-failed
rules: [query-stable-zero]
hides: ["on-no-data: ignore"]
