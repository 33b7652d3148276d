scenario: no router at all, and no route
source: kubectl create deployment, then kubectl expose --type=LoadBalancer
base: [deployment, service]
ends: rejected route-not-found
rules: [route-none-found]
shows: ["route: replicas"]
---
kind: Deployment
spec:
  replicas: 3
