# Defaults for every service
weights: 5, 20, 50
interval: 60s
prometheus: service://monitoring/prometheus:9090
metrics:
  - preset: auto

# Keys are Deployment names, and the folder names in services/.
services:
  cart:
    route: httproute/cart
  checkout:
    route: httproute/checkout
    weights: 5, 10, 20, 50, 80
