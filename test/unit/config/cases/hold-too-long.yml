inputs:
  hold: '25h'
