file: |
  metrics:
    - { name: address, max: 1, query: 'sum(rate(a{destination_service="checkout.shop.svc.cluster.local"}[1m]))' }
