inputs:
  until: '20%'
