inputs:
  until: '20.25'
