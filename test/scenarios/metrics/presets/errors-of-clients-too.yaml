scenario: a good version is promoted where the errors of clients count as failures too
source: https://github.com/fluxcd/flagger/issues/8
base: [deployment, service, httproute]
with:
  metrics: |
    - name: errors
      requests: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}
      failures: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", status=~"4..|5.."}
users: httproute/web
ends: promoted completed
