file: |
  weights: 5
  interval: 60s
  weights: 10
  metrics:
    - name: a
      name: b
      query: up{pod=~"{{pods}}"}
      max: 1
