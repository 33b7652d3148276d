file: |
  metrics:
    name: p99
    query: up{pod=~"{{pods}}"
    max: "1"
