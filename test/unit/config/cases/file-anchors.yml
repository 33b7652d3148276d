file: |
  metrics:
    - name: a
      query: &q sum(up{pod=~"{{pods}}"})
      max: 1
    - name: b
      query: *q
      min: 0
    - name: c
      query: *nope
      min: 0
