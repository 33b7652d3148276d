file: |
  wieghts: 5
  deploymnt: x
  zzzzzz: 1
  readyTimeout: 5m
  Metrics: []
  ? [a]
  : b
