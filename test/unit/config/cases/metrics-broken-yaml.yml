inputs:
  metrics: |
    - name: errors
      query: "up
      max: 1
