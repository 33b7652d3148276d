file: |
  metrics:
    - { name: traffic, min: 1, query: 'sum(rate(a{pod=~"{{pods}}"}[5m]))' }
    - { name: share, min: 0.9, query: 'sum(rate(a{pod=~"{{pods}}",code="200"}[5m])) / sum(rate(a{pod=~"{{pods}}"}[5m]))' }
