bare: true
inputs:
  command: 'sweep'
unknown: [deploymnet]
