inputs:
  command: 'pause'
  namespace: '*'
