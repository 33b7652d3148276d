file: |
  metrics:
    - name: errors
      requests: http_requests_total{pod=~"{{pods}}", path=~"/api\/v1\..*"}
      failures: http_requests_total{pod=~"{{pods}}", code=~'5\d\d', path!="a\"b\\c\n"}
