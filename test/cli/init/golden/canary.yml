deployment: checkout
route: httproute/checkout
weights: 50
interval: 1s
prometheus: service://monitoring/prometheus:9090
metrics:
  - preset: auto
drain: 1s
