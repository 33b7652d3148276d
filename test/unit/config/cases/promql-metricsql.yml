# What the store has beyond PromQL is for the store to judge; what can be no query at all is not.
file: |
  metrics:
    - { name: default, max: 1, query: 'sum(rate(x{pod=~"{{pods}}"}[1m])) default 0' }
    - { name: template, max: 1, query: 'WITH (f = {pod=~"{{pods}}"}) sum(rate(x{f}[1m]))' }
    - { name: function, max: 1, query: 'increase_pure(x{pod=~"{{pods}}"}[1m])' }
    - { name: matchers, max: 1, query: 'sum(x{pod=~"{{pods}}", a="1" or pod=~"{{pods}}", b="2"})' }
    - { name: grafana, max: 1, query: 'sum(rate(x{pod=~"{{pods}}"}[$__rate_interval]))' }
    - { name: flagger, max: 1, query: 'sum(rate(x{pod=~"{{ target }}-.*"}[{{ interval }}]))' }
