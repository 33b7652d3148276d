scenario: an HTTPRoute with a rule for a deleted Service is rejected, and the error names that Service
source: https://github.com/envoyproxy/gateway/issues/7483
base: [deployment, service-numeric-target]
ends: rejected route-not-accepted
rules: [route-not-accepted]
shows: [archive]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web, annotations: { sandbox/controller: gateway.envoyproxy.io/gatewayclass-controller } }
spec:
  parentRefs: [ { name: web } ]
  rules:
    - matches: [ { path: { type: PathPrefix, value: /old } } ]
      backendRefs: [ { name: archive, port: 80 } ]
    - { backendRefs: [ { name: web, port: 80 } ] }
