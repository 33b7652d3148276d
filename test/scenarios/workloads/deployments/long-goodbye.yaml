scenario: pods that take five minutes to end, for uploads that still run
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
