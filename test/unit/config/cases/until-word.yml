inputs:
  until: 'lunch'
