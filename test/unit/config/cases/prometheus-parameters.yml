inputs:
  prometheus: "service://monitoring/thanos:http/prefix/?partial_response=false"
