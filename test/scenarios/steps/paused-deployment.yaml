scenario: a paused Deployment is rejected, and the error suggests `rollout resume`
source: https://github.com/kubernetes/website/issues/28884
base: [deployment, service, httproute]
users: httproute/web
ends: rejected stable-not-healthy
rules: [stable-paused]
shows: [rollout resume]
---
kind: Deployment
spec:
  paused: true
