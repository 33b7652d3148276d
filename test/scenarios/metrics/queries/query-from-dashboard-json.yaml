scenario: a query with backslash-escaped quotes from dashboard JSON is accepted, and a bad version is rolled back
source: https://github.com/opendatahub-io/kserve/pull/1457
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  metrics: |
    - name: errors
      query: |
        100 * (sum(rate(http_requests_total{pod=~\"{{pods}}\", code=~\"5..\"}[1m])) / (sum(rate(http_requests_total{pod=~\"{{pods}}\"}[1m])) > 0))
      max: 5
users: httproute/web
ends: rolled-back metric-failed
rules: [query-normalised]
