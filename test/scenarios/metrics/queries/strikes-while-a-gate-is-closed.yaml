scenario: a bad version is rolled back at its fifth bad measurement while the step waits for approval
source: https://github.com/fluxcd/flagger/issues/1801
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  weights: ""
  interval: ""
  steps: |
    - { weight: 10, interval: 20s, approval: true }
    - { weight: 20, interval: 20s, approval: true }
  metrics: |
    - name: errors
      query: |
        sum(rate(http_requests_total{pod=~"{{pods}}", status="500"}[{{window}}])) / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}])) * 100
      max: 1
      failed-checks: 5
users: httproute/web
ends: rolled-back metric-failed
