inputs:
  weights: '20, 10'
  until: '15'
