scenario: "a single pod with `maxUnavailable: 1` is promoted with a warning that the canary may serve alone"
source: stefanprodan/podinfo and aws-containers/retail-store-sample-app (ui), default values
base: [deployment-own-registry, service-unnamed-port]
with:
  route: replicas
users: service/web
ends: promoted completed
rules: [strategy-canary-serves-alone]
---
kind: Deployment
spec:
  replicas: 1
  strategy: { type: RollingUpdate, rollingUpdate: { maxUnavailable: 1 } }
