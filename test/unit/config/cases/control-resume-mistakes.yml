inputs:
  command: 'resume'
  until: 'soon'
  weights: '20, 10'
file: |
  hold: 3d
  metrics: []
