file: |
  metrics:
    - name: numbers
      requests: a{pod=~"{{pods}}"}
      failures: b{pod=~"{{pods}}"}
      ceiling: 2
      floor: 0
    - name: texts
      requests: a{pod=~"{{pods}}"}
      failures: b{pod=~"{{pods}}"}
      ceiling: "0.02"
      floor: 100%
    - name: nonsense
      requests: a{pod=~"{{pods}}"}
      failures: b{pod=~"{{pods}}"}
      ceiling: [0.1]
      floor: low
    - name: crossed
      requests: a{pod=~"{{pods}}"}
      failures: b{pod=~"{{pods}}"}
      ceiling: 2%
      floor: 2%
    - name: crossed by the objective
      requests: a{pod=~"{{pods}}"}
      failures: b{pod=~"{{pods}}"}
      slo: 99.9%
      floor: 5%
