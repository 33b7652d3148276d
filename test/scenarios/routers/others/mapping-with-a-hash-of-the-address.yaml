scenario: an Emissary Mapping with `ring_hash` on the source IP is promoted with a warning
source: https://github.com/emissary-ingress/emissary/issues/2165
base: [deployment-own-registry, service]
ends: promoted completed
rules: [route-pod-affinity]
shows:
- ring_hash
hides:
- Consul
---
kind: Deployment
spec:
  replicas: 3
---
apiVersion: getambassador.io/v3alpha1
kind: Mapping
metadata: {name: web}
spec:
  hostname: '*'
  grpc: true
  prefix: /shop.Cart/
  rewrite: /shop.Cart/
  service: web.shop:80
  resolver: endpoint
  load_balancer: {policy: ring_hash, source_ip: true}
