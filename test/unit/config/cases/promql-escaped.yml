file: |
  metrics:
    - name: escaped
      query: "sum(up{pod=~\"{{pods}}\"}) +"
      min: 1
