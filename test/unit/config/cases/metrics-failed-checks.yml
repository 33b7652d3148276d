file: |
  metrics:
    - name: none
      query: up{pod=~"{{pods}}"}
      max: 1
      failed-checks: 0
    - name: part
      query: up{pod=~"{{pods}}"}
      max: 1
      failed-checks: 1.5
    - name: both
      query: up{pod=~"{{pods}}"}
      max: 1
      failure-limit: 2
      failed-checks: 3
