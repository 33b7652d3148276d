inputs:
  route: 'replicas'
  until: '80'
