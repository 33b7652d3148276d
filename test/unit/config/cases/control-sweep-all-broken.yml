bare: true
inputs:
  command: 'sweep'
  namespace: '*'
file: |
  deployment: Check_Out
  weights: ten
