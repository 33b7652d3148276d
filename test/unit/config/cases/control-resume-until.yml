inputs:
  command: 'resume'
  until: '50'
file: |
  until: 20
