inputs:
  command: 'abort'
  namespace: 'shop'
file: |
  namespace: store
