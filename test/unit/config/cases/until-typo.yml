inputs:
  until: 'promotoin'
