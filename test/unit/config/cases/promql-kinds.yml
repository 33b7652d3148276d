file: |
  metrics:
    - name: function
      requests: rate(a{pod=~"{{pods}}"}[5m])
      failures: a{pod=~"{{pods}}"}[5m]
    - name: offset
      requests: a{pod=~"{{pods}}"} offset 5m
      failures: (a{pod=~"{{pods}}"})
    - name: range
      query: a{pod=~"{{pods}}"}[{{window}}]
      max: 1
    - name: text
      query: '"hello"'
      max: 1
    - name: same for both
      query: sum(up{namespace="{{namespace}}"})
      max: 1
