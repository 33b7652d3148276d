inputs:
  prometheus: "https://x"
  prometheus-headers: "# as Prometheus has it\nauthorization:\n  type: Bearer\n  credentials: Bearer t0ps3cret\nhttp_headers:\n  X-Scope-OrgID: shop"
