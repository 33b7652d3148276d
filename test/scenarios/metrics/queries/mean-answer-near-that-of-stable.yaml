scenario: "a good ML model is promoted by its mean prediction with `max-increase: 25%`"
source: amizh-labs/WhenTaxi, k8s/analysis-template.yaml
base: [deployment, service, httproute]
with:
  metrics: |
    - name: mean answer
      query: |
        sum(rate(trip_minutes_sum{pod=~"{{pods}}"}[3m]))
        / sum(rate(trip_minutes_count{pod=~"{{pods}}"}[3m]))
      max-increase: 25%
      every: 20s
relabel:
- source_labels: [__name__]
  regex: http_request_duration_seconds_(.*)
  target_label: __name__
  replacement: trip_minutes_$1
users: httproute/web
ends: promoted completed
