scenario: a good version is promoted by an error ratio that is summed by namespace and job and defaults to 0
source: https://github.com/Soju06/codex-lb/pull/1522
base: [deployment, service, httproute]
with:
  interval: 20s
  metrics: |
    - name: error rate
      query: |
        (sum by (namespace, job) (rate(http_requests_total{pod=~"{{pods}}", status=~"5.."}[5m]))
          or 0 * sum by (namespace, job) (rate(http_requests_total{pod=~"{{pods}}"}[5m])))
        / sum by (namespace, job) (rate(http_requests_total{pod=~"{{pods}}"}[5m]))
      max: 5%
users: httproute/web
ends: promoted completed
