# The only metric, without `- `.
inputs:
  metrics: |
    preset: auto
    ceiling: 2%
