scenario: "a Service without any route is rejected, and the error suggests `route: replicas`"
source: kubectl create deployment, then kubectl expose --type=LoadBalancer
base: [deployment, service]
ends: rejected route-not-found
rules: [route-none-found]
shows: ["route: replicas"]
---
kind: Deployment
spec:
  replicas: 3
