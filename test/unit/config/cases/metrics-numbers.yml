# In the unit of the metric, where that is known.
file: |
  metrics:
    - { name: p99, max: 500ms, query: 'histogram_quantile(0.99, sum by (le) (rate(a_seconds_bucket{pod=~"{{pods}}"}[5m])))' }
    - { name: p95, max: 0.5s, query: 'histogram_quantile(0.95, sum by (le) (rate(a_milliseconds_bucket{pod=~"{{pods}}"}[5m])))' }
    - { name: share, max: 5%, query: 'sum(rate(a{pod=~"{{pods}}",code="500"}[5m])) / sum(rate(a{pod=~"{{pods}}"}[5m]))' }
    - { name: percentage, max: 5%, query: '100 * sum(rate(a{pod=~"{{pods}}",code="500"}[5m])) / sum(rate(a{pod=~"{{pods}}"}[5m]))' }
    - { name: condition, min: ">= 0.95", max: "<2", query: 'max(a{pod=~"{{pods}}"})' }
    - { name: comma, max: "0,5", query: 'max(a{pod=~"{{pods}}"})' }
