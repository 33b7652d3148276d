scenario: "a VirtualService in `route` is rejected on a cluster without that CRD, and the error suggests `route: replicas`"
source: https://github.com/argoproj/argo-rollouts/issues/1410
with:
  image: registry.example/helloworld:2
  deployment: helloworld-v0
  route: virtualservice/helloworld
lacks:
- VirtualService
- DestinationRule
ends: rejected route-not-found
rules: [route-kind-not-served]
shows: [virtualservices, "route: replicas"]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: helloworld-v0}
spec:
  replicas: 2
  selector:
    matchLabels: {app: helloworld}
  template:
    metadata:
      labels: {app: helloworld}
    spec:
      containers:
      - name: helloworld-v0
        image: registry.example/helloworld:1
        ports:
        - {containerPort: 5000}
---
apiVersion: v1
kind: Service
metadata: {name: helloworld}
spec:
  selector: {app: helloworld}
  ports:
  - {name: http, port: 5000, targetPort: 5000}
