bare: true
file: |
  weights: 5
  metrics:
    - name: a
      query: up: down
  interval: 60
