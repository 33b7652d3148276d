scenario: "`revisionHistoryLimit: 0` gets a warning that `command: rollback` will not work"
source: kubernetes.io, clean up policy of a Deployment
base: [deployment, service, httproute]
users: httproute/web
ends: promoted completed
rules: [revision-history-zero]
shows: ['`rollback`']
---
kind: Deployment
spec:
  revisionHistoryLimit: 0
