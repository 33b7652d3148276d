scenario: a good version is promoted by a share that is summed by namespace and job, and is 0 before the first failure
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
