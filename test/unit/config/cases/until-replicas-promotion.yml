inputs:
  route: 'replicas'
  until: 'promotion'
