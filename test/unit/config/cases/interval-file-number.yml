file: |
  interval: 60
