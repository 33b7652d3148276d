file: |
  metrics:
