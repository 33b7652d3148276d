bare: true
inputs:
  command: 'rollback'
