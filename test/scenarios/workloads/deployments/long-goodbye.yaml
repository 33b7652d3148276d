scenario: pods with a five-minute termination grace period are promoted
source: kubernetes.io, terminationGracePeriodSeconds for long requests
base: [deployment, service, httproute]
users: httproute/web
ends: promoted completed
---
kind: Deployment
spec:
  template:
    spec:
      terminationGracePeriodSeconds: 300
