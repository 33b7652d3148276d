scenario: a good version with no errors is promoted by its error budget burn rate
source: https://sre.google/workbook/alerting-on-slos/
base: [deployment, service, httproute]
with:
  metrics: |
    - name: burn rate
      query: |
        (
          sum(rate(http_requests_total{pod=~"{{pods}}", status=~"5.."}[1m]))
          / sum(rate(http_requests_total{pod=~"{{pods}}"}[1m]))
        ) / 0.001
      max: 14.4
users: httproute/web
ends: promoted completed
