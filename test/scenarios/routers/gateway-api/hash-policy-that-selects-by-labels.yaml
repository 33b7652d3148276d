scenario: an Envoy Gateway ConsistentHash policy that selects the route by labels is rejected
source: envoyproxy/gateway, test/e2e/testdata/load_balancing_consistent_hash_cookie.yaml with the targeting of backend-traffic-policy-match-expression.yaml
base: [deployment-own-registry, service-unnamed-port, httproute]
ends: rejected policy-mismatch
rules: [envoy-gateway-consistent-hash]
shows: [BackendTrafficPolicy shop/sessions, ConsistentHash]
---
kind: HTTPRoute
metadata:
  labels: { sessions: held }
  annotations: { sandbox/controller: gateway.envoyproxy.io/gatewayclass-controller }
---
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: BackendTrafficPolicy
metadata: { name: sessions }
spec:
  targetSelectors: [{ group: gateway.networking.k8s.io, kind: HTTPRoute, matchLabels: { sessions: held } }]
  loadBalancer: { type: ConsistentHash, consistentHash: { type: Cookie, cookie: { name: session } } }
