inputs:
  metrics: |
    - name: slow
      query: up{pod=~"{{pods}}"}
      min: 1
      every: 5m
