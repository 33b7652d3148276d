inputs:
  steps: |
    - weight: 7.5
    - weight: 30
  until: '7'
