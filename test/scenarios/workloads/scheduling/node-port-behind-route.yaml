scenario: a Service with a fixed `nodePort`, which the canary Service cannot reuse, is promoted
source: https://github.com/caicloud/canary-release/issues/11
base: [deployment, service, httproute, auto-metrics]
users: httproute/web
ends: promoted completed
rules: [preset-auto-selected]
---
kind: Service
spec: { type: NodePort, externalTrafficPolicy: Local, ports: [{ name: http, port: 80, targetPort: http, nodePort: 30080 }] }
