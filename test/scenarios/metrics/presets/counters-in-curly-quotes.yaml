scenario: selectors with curly quotes pasted from a chat are accepted, and a bad version is rolled back
source: https://github.com/VictoriaMetrics/VictoriaMetrics/issues/1721
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  metrics: |
    - name: errors
      requests: http_requests_total{namespace=“{{namespace}}”, pod=~“{{pods}}”}
      failures: http_requests_total{namespace=“{{namespace}}”, pod=~“{{pods}}”, code=~“5..”}
users: httproute/web
ends: rolled-back metric-failed
rules: [query-normalised]
