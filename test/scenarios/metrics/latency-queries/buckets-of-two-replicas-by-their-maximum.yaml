scenario: a slow version is rolled back by a quantile that deduplicates two Prometheus replicas with `max`
source: https://github.com/Azure/ARO-HCP/pull/6455
base: [deployment-own-registry, service, httproute]
with:
  image: registry.example/web:2-slow800
  metrics: |
    - name: latency
      query: |
        histogram_quantile(0.99, sum by (le) (max without (prometheus_replica) (rate(http_request_duration_seconds_bucket{namespace="{{namespace}}", pod=~"{{pods}}"}[{{window}}]))))
      max: 500ms
relabel:
- target_label: prometheus_replica
  replacement: store-0
users: httproute/web
ends: rolled-back metric-failed
