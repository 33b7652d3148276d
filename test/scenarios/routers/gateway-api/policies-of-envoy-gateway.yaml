scenario: a release through an HTTPRoute with Envoy Gateway policies for retries, rate limits and CORS is promoted
source: https://github.com/dsx-ai-factory/nv-config-manager/pull/250
base: [deployment, service, httproute]
users: httproute/web
ends: promoted completed
---
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: BackendTrafficPolicy
metadata: { name: web }
spec: { targetRefs: [{ group: gateway.networking.k8s.io, kind: HTTPRoute, name: web }], retry: { numRetries: 3 }, rateLimit: { type: Local, local: { rules: [{ limit: { requests: 100, unit: Second } }] } } }
---
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: SecurityPolicy
metadata: { name: web }
spec: { targetRefs: [{ group: gateway.networking.k8s.io, kind: HTTPRoute, name: web }], cors: { allowOrigins: ["https://example.com"] } }
