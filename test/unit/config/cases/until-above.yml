inputs:
  until: '120'
