file: |
  approvers: ""
