inputs:
  on-cancel: 'rolback'
  on-expired: 'resum'
