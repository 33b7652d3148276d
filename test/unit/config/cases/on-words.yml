file: |
  on-cancel: finish
  on-expired: keep
  self-approval: maybe
