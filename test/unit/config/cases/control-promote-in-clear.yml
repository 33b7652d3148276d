inputs:
  command: 'promote'
  prometheus: 'http://metrics.example.com'
  prometheus-headers: 'Authorization: Bearer abc'
