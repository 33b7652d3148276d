bare: true
inputs:
  command: 'abort'
