scenario: a port that Linkerd treats as opaque is rejected in pre-flight, because an HTTPRoute cannot split it
source: https://github.com/linkerd/linkerd2/issues/10853
base: [deployment-own-registry, service, httproute]
ends: rejected policy-mismatch
rules: [linkerd-opaque-port, route-partial-split]
shows: [opaque]
---
kind: Deployment
spec:
  template:
    metadata:
      annotations: {linkerd.io/inject: enabled, config.linkerd.io/opaque-ports: '8080'}
---
kind: Service
metadata:
  annotations: {config.linkerd.io/opaque-ports: '80,8080'}
---
kind: HTTPRoute
metadata:
  annotations: {sandbox/controller: linkerd.io/policy-controller}
spec:
  parentRefs:
  - {group: core, kind: Service, name: web, port: 80}
