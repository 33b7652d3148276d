scenario: the only pod may be missing during its update while a pod of the canary serves behind the same Service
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
