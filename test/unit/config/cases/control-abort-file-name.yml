bare: true
inputs:
  command: 'abort'
file: |
  deployment: Check_Out
  hold: 3d
