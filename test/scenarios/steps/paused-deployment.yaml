scenario: a Deployment that somebody has paused is told how to resume it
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
