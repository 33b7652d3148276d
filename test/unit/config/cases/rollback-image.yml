inputs:
  command: 'rollback'
