scenario: "a single pod with `maxUnavailable: 1` is rejected, and the error suggests a patch or `allow: maxUnavailable`"
source: https://github.com/gravitee-io/helm-charts/pull/298
base: [deployment, service, httproute]
users: httproute/web
ends: rejected unsafe-strategy
rules: [strategy-max-unavailable]
shows: [kubectl -n shop patch deployment web, "allow: maxUnavailable"]
---
kind: Deployment
spec:
  replicas: 1
  strategy: { type: RollingUpdate, rollingUpdate: { maxSurge: 1, maxUnavailable: 1 } }
