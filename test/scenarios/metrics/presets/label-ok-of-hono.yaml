scenario: a bad version is rolled back by `ok="false"`, a label value that stable has never had
source: https://www.npmjs.com/package/@hono/prometheus
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  metrics: |
    - name: errors
      requests: http_requests_total{pod=~"{{pods}}"}
      failures: http_requests_total{pod=~"{{pods}}", ok="false"}
relabel:
  - { source_labels: [code], regex: '2..', target_label: ok, replacement: 'true' }
  - { source_labels: [code], regex: '[45]..', target_label: ok, replacement: 'false' }
  - { regex: 'code', action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
