scenario: a bad version is rolled back by matchers with spaces and single quotes
source: https://github.com/prometheus/prometheus/issues/2974
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  metrics: |
    - name: errors
      requests: "http_requests_total { pod =~ '{{pods}}' }"
      failures: "http_requests_total { pod =~ '{{pods}}', code =~ '5..' }"
users: httproute/web
ends: rolled-back metric-failed
