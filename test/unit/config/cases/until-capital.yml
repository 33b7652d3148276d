inputs:
  until: 'Promotion'
