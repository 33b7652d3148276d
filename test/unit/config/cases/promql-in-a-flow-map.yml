file: |
  metrics:
    - { name: queue, query: max(queue{pod=~"{{pods}}"}), max: 1 }
