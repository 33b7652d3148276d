inputs:
  metrics: |
    metrics:
      - auto
      - preset: http
        ceiling: many
