scenario: negative matchers on labels that the series do not have are accepted
source: https://github.com/onyx-dot-app/onyx/pull/8503
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  metrics: |
    - name: errors
      requests: http_requests_total{pod=~"{{pods}}", handler!="/health", path!~"/metrics|/openapi.json"}
      failures: http_requests_total{pod=~"{{pods}}", handler!="/health", path!~"/metrics|/openapi.json", status=~"5.."}
users: httproute/web
ends: promoted completed
