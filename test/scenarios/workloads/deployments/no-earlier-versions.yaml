scenario: a Deployment that keeps no earlier version is warned of what it cannot do
source: kubernetes.io, clean up policy of a Deployment
base: [deployment, service, httproute]
users: httproute/web
ends: promoted completed
rules: [revision-history-zero]
shows: ['command: rollback']
---
kind: Deployment
spec:
  revisionHistoryLimit: 0
