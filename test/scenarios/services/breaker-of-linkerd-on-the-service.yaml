scenario: a bad version is rolled back behind a Service with Linkerd's circuit breaker and retries
source: https://github.com/linkerd/linkerd2/issues/13406
base: [deployment-own-registry, service, httproute, auto-metrics]
with:
  image: registry.example/web:2-bad50
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected, route-partial-split]
---
kind: Deployment
spec:
  template:
    metadata:
      annotations: {linkerd.io/inject: enabled}
---
kind: Service
metadata:
  annotations: {balancer.linkerd.io/failure-accrual: consecutive, retry.linkerd.io/http: 5xx, retry.linkerd.io/limit: '2'}
---
kind: HTTPRoute
metadata:
  annotations: {sandbox/controller: linkerd.io/policy-controller}
spec:
  parentRefs:
  - {group: core, kind: Service, name: web, port: 80}
