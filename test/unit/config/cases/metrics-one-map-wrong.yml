inputs:
  metrics: |
    preset: auto
    ceiling: 2
    maks: 1
