file: |
  metrics:
    - name: count
      histogram: a_count{pod=~"{{pods}}"}
    - name: by label
      histogram: '{__name__="a_seconds", pod=~"{{pods}}"}'
    - name: in quotes
      histogram: '{"a.seconds", pod=~"{{pods}}"}'
    - name: by expression
      histogram: '{__name__=~"a_(b|c)_bucket", pod=~"{{pods}}"}'
