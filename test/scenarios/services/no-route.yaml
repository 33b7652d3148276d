scenario: no router at all, and no route
source: kubectl create deployment, then kubectl expose --type=LoadBalancer
base: [deployment, service]
ends: rejected route-not-found
shows: ['route: replicas']
---
kind: Deployment
spec:
  replicas: 3
