bare: true
inputs:
  command: 'status'
  namespace: '*'
