scenario: a gateway HTTPRoute and a Linkerd HTTPRoute are rejected as ambiguous without `route`, and the error lists both
source: https://github.com/fluxcd/flagger/issues/1889
base: [deployment-own-registry, service, httproute, auto-metrics]
users: httproute/web
ends: rejected ambiguous-route
rules: [route-ambiguous]
shows: [httproute/web, httproute/canary-web]
---
kind: Deployment
spec:
  template:
    metadata:
      annotations: {linkerd.io/inject: enabled}
---
kind: HTTPRoute
metadata:
  annotations: {sandbox/controller: gateway.envoyproxy.io/gatewayclass-controller}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: canary-web
  annotations: {sandbox/controller: linkerd.io/policy-controller}
spec:
  parentRefs:
  - {group: core, kind: Service, name: web, port: 80}
  rules:
  - backendRefs:
    - {name: web, port: 80}
