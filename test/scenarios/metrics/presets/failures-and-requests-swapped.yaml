scenario: swapped `requests` and `failures` are rejected, because `requests` has no data
source: https://github.com/redhat-appstudio/o11y/pull/110
base: [deployment, service, httproute]
with:
  metrics: |
    - name: errors
      requests: http_requests_total{pod=~"{{pods}}", code=~"5.."}
      failures: http_requests_total{pod=~"{{pods}}"}
users: httproute/web
ends: rejected metric-not-found
rules: [query-no-data]
shows: ["`requests`", code]
