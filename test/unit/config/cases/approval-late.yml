inputs:
  approval-timeout: '3h'
  timeout: '2h'
  steps: |
    - weight: 5
    - {weight: 50, approval: true}
