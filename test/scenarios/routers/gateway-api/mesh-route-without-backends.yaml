scenario: a mesh HTTPRoute with the Service as parent and no `backendRefs` is rejected, and the error asks for them
source: https://github.com/kubernetes-sigs/gateway-api/pull/1426
base: [deployment-own-registry, service-numeric-target]
with:
  route: httproute/web
ends: rejected route-not-found
rules: [route-no-stable-backend, route-partial-split]
shows: [backendRefs]
---
kind: Deployment
spec:
  template:
    metadata:
      annotations: {linkerd.io/inject: enabled}
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {containerPort: 8080}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: web
  annotations: {sandbox/controller: linkerd.io/policy-controller}
spec:
  parentRefs:
  - {group: core, kind: Service, name: web, port: 80}
  rules:
  - matches:
    - path: {type: PathPrefix, value: /}
    timeouts: {request: 5s}
