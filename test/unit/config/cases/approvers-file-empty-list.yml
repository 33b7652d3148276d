file: |
  approvers: []
