file: |
  metrics:
    - name: plain
      query: rate(up{pod=~"{{pods}}"}[5x])
      max: 1
    - name: quoted
      query: "sum(up{pod=~'{{pods}}'}"
      max: 1
    - name: block
      query: |
        sum(
          rate(up{pod=~"{{pods}}"}[{{window}}])
        ) / / 2
      max: 1
    - name: folded
      query: >
        sum(up)
        by by (x)
      max: 1
    - name: unknown function
      query: rte(up{pod=~"{{pods}}"}[5m])
      max: 1
    - name: nothing
      query: ""
      max: 1
