scenario: a matcher with `=` and regex alternatives finds no series and is rejected, and the error suggests `=~`
source: https://github.com/scality/cloudserver/pull/4116
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  metrics: |
    - name: write time
      query: |
        sum(rate(http_request_duration_seconds_sum{namespace="{{namespace}}", pod=~"{{pods}}", operation="putItem|putBatch"}[1m]))
        / sum(rate(http_request_duration_seconds_count{namespace="{{namespace}}", pod=~"{{pods}}", operation="putItem|putBatch"}[1m]))
      max: 1
relabel:
  - { target_label: operation, replacement: "putItem" }
users: httproute/web
ends: rejected metric-not-found
rules: [query-no-data]
shows: [putItem, 'operation=~"putItem|putBatch"']
