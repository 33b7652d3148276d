scenario: a good version with one request per second passes a threshold on its 99th percentile
source: https://github.com/Azure/ARO-HCP/pull/6449
base: [deployment, service, httproute]
with:
  metrics: |
    - name: latency
      query: |
        histogram_quantile(0.99, sum by (le, cluster, method) (rate(http_request_duration_seconds_bucket{pod=~"{{pods}}"}[5m])))
      max: 1s
  interval: 60s
users: httproute/web
rps: 1
relabel:
  - target_label: cluster
    replacement: west
  - target_label: method
    replacement: GET
ends: promoted completed
