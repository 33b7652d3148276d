bare: true
inputs:
  command: 'abrot'
