inputs:
  command: 'resume'
file: |
  until: 20
