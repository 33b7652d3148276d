inputs:
  prometheus: http://127.0.0.1:9090
  prometheus-headers: "Authorization: Bearer abc"
