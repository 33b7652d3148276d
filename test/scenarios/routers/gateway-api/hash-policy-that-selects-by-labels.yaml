scenario: a policy of Envoy Gateway that hashes is found when it selects the route by labels
source: envoyproxy/gateway, test/e2e/testdata/load_balancing_consistent_hash_cookie.yaml with the targeting of backend-traffic-policy-match-expression.yaml
with:
  image: registry.example/web:2
  deployment: web
ends: rejected policy-mismatch
shows: [BackendTrafficPolicy shop/sessions has loadBalancer.type ConsistentHash]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers: [{ name: web, image: "registry.example/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: web
  labels: { sessions: held }
  annotations: { sandbox/controller: gateway.envoyproxy.io/gatewayclass-controller }
spec:
  parentRefs: [{ name: web }]
  rules:
    - backendRefs:
        - name: web
          port: 80
---
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: BackendTrafficPolicy
metadata: { name: sessions }
spec:
  targetSelectors: [{ group: gateway.networking.k8s.io, kind: HTTPRoute, matchLabels: { sessions: held } }]
  loadBalancer: { type: ConsistentHash, consistentHash: { type: Cookie, cookie: { name: session } } }
