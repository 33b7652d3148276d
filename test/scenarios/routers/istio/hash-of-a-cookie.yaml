scenario: a DestinationRule with cookie `consistentHash` gets a warning that it pins users to a pod but not to a version
source: https://github.com/istio/istio/issues/17181
base: [deployment, service]
users: virtualservice/web
ends: promoted completed
rules: [mesh-consistent-hash]
shows: ['consistentHash']
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web }
spec: { hosts: [shop.example], gateways: [istio-system/public], http: [{ route: [{ destination: { host: web } }] }] }
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: { name: web }
spec: { host: web, trafficPolicy: { loadBalancer: { consistentHash: { httpCookie: { name: user, ttl: 300s } } } } }
