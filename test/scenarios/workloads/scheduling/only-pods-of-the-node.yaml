scenario: a Service that only calls pods of the same node goes by the number of pods, and is warned of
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
