scenario: an objective of 99.9 can only mean percent
source: https://github.com/slok/sloth
base: [deployment, service, httproute]
with:
  metrics: |
    - name: errors
      requests: http_requests_total{pod=~"{{pods}}"}
      failures: http_requests_total{pod=~"{{pods}}", code=~"5.."}
      slo: 99.9
users: httproute/web
ends: promoted completed
