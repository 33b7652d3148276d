inputs:
  prometheus: https://mimir.example/prometheus
  prometheus-headers: '{"X-Scope-OrgID": "tenant_a", "X-Number": 7}'
