inputs:
  checks: |
    - GET /healthz, /ready
    - :8081/actuator/health
    - /version: 200
    - httpGet: { path: /live, port: http, scheme: HTTP }
