scenario: a good version is promoted when 4xx responses also count as failures
source: https://github.com/fluxcd/flagger/issues/8
base: [deployment, service, httproute]
with:
  metrics: |
    - name: errors
      requests: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}
      failures: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", status=~"4..|5.."}
users: httproute/web
ends: promoted completed
