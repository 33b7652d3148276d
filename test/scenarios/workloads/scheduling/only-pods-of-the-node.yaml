scenario: "a Service with `internalTrafficPolicy: Local` is promoted with `route: replicas` and gets a warning"
source: https://github.com/fluxcd/flagger/issues/1678
base: [deployment, service]
with:
  route: replicas
users: service/web
ends: promoted completed
rules: [replicas-topology]
shows: [internalTrafficPolicy]
---
kind: Service
spec:
  internalTrafficPolicy: Local
