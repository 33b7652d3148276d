inputs:
  weights: '0.5, 12.5'
  until: '12.50'
