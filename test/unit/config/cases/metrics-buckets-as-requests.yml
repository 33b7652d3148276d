file: |
  metrics:
    - name: every bucket
      requests: a_bucket{pod=~"{{pods}}"}
      failures: a_bucket{pod=~"{{pods}}", code=~"5.."}
    - name: the last bucket
      requests: a_bucket{pod=~"{{pods}}", le="+Inf"}
      failures: a_bucket{pod=~"{{pods}}", le="+Inf", code=~"5.."}
