inputs:
  until: '25'
