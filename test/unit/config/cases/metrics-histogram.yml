file: |
  metrics:
    - name: le
      histogram: a_bucket{pod=~"{{pods}}", le="0.5"}
    - name: le in quotes
      histogram: '{"a_bucket", pod=~"{{pods}}", "le"=~"0.5|1"}'
    - name: function
      histogram: rate(a_bucket{pod=~"{{pods}}"}[5m])
    - name: empty
      histogram: ""
    - name: limits without a bound
      histogram: a_bucket{pod=~"{{pods}}"}
      ceiling: 5%
      floor: 1%
    - name: no number
      histogram: a_bucket{pod=~"{{pods}}"}
      bound: 500ms
    - name: not above 0
      histogram: a_bucket{pod=~"{{pods}}"}
      bound: 0
      unit: a unit that is far too long
