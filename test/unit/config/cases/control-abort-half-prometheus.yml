inputs:
  command: 'abort'
  prometheus: 'https://metrics.example.com'
  prometheus-headers: 'Authorization'
