scenario: "`slo: 99.9` without a percent sign is read as a percentage"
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
