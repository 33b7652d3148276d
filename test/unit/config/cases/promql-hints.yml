# The parser only says where it stopped.
file: |
  metrics:
    - { name: number, max: 1, query: 'sum(r{pod=~"{{pods}}", code>=400})' }
    - { name: operator, max: 1, query: 'sum(r{pod=~"{{pods}}", code=="500"})' }
    - { name: bare, max: 1, query: 'sum(r{pod=~"{{pods}}", code=500})' }
    - { name: comma, max: 1, query: 'sum(r{pod=~"{{pods}}" code="500"})' }
    - { name: words, max: 1, query: 'sum(rate(r{pod=~"{{pods}}"}[5min]))' }
    - { name: order, max: 1, query: 'sum(rate(r[5m]{pod=~"{{pods}}"}))' }
    - { name: by, max: 1, query: 'rate(r{pod=~"{{pods}}"}[5m]) by (job)' }
    - { name: time, max: 1, query: 'sum(rate(r{pod=~"{{pods}}"}[$interval]))' }
    - { name: filter, max: 1, query: 'sum(r{pod=~"{{pods}}", $filter})' }
    - { name: jsonnet, max: 1, query: 'sum(r{%(selector)s})' }
    - { name: go, max: 1, query: 'sum(rate(r{namespace="{{ .Release.Namespace }}"}[{{ .Interval }}]))' }
    - { name: within quotes, max: 1, query: 'sum(r{pod=~"{{pods}}", path="%s, a>1"}))' }
