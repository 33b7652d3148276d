file: |
  metrics:
    - name: unknown
      query: up{pod=~"{{pod}}", x="{{banana}}"}
      max: 1
    - name: unbalanced
      query: up{pod=~"{{pods"}
      max: 1
    - name: unquoted
      query: up{pod=~{{pods}}}
      max: 1
    - name: equal
      query: up{pod="{{pods}}"}
      max: 1
    - name: window in quotes
      query: up{pod=~"{{pods}}", w="{{window}}"}
      max: 1
    - name: name
      query: sum({{service}})
      max: 1
