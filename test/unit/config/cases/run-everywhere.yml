inputs:
  namespace: '*'
