scenario: a bad version is rolled back on an HTTPRoute that retries failed requests
source: https://github.com/fluxcd/flagger/pull/1920
base: [deployment, service, httproute, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
---
kind: HTTPRoute
spec:
  rules:
    - timeouts: { request: 10s, backendRequest: 2s }
      retry: { codes: [502, 503], attempts: 2, backoff: 100ms }
      backendRefs: [{ name: web, port: 80 }]
