inputs:
  command: 'pause'
  prometheus: 'https://metrics.example.com'
file: |
  prometheus-ca: [1]
