inputs:
  hold: '0s'
