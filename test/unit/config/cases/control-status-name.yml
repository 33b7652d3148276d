bare: true
inputs:
  command: 'status'
  deployment: 'Check_Out'
