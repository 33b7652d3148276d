inputs:
  approvers: ', ,'
