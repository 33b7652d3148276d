inputs:
  prometheus: service://mimir/https:mimir-gateway:443/prometheus
  prometheus-headers: "X-Scope-OrgID: tenant_a"
