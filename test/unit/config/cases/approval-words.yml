file: |
  steps:
    - weight: 5
      approval: required
    - weight: 10
      aproval: true
