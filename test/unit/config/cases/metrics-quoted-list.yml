file: |
  metrics: |
    - name: errors
      query: up
