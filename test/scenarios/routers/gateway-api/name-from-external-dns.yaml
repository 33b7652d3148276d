scenario: a load balancer with a fixed address and a name from ExternalDNS, which an HTTPRoute leads to as well
source: https://github.com/fluxcd/flagger/issues/201
base: [deployment, service, httproute, auto-metrics]
users: httproute/web
ends: promoted completed
rules: [bypass-load-balancer, preset-auto-selected]
shows: ["LoadBalancer"]
---
kind: Service
metadata:
  annotations:
    external-dns.alpha.kubernetes.io/hostname: direct.web.example
spec:
  type: LoadBalancer
  loadBalancerIP: 192.0.2.7
  externalTrafficPolicy: Local
  healthCheckNodePort: 31999
