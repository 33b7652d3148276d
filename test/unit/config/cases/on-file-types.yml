file: |
  on-cancel: true
  on-expired: [resume]
  self-approval: 1
