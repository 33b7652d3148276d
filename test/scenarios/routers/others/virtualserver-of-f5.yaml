scenario: an F5 VirtualServer with custom upstream limits is discovered and split
source: https://github.com/nginx/kubernetes-ingress/issues/10641
base: [deployment, service]
ends: promoted completed
shows: ['virtualserver/web']
---
apiVersion: k8s.nginx.org/v1
kind: VirtualServer
metadata: { name: web }
spec:
  host: shop.example
  tls: { secret: shop-tls }
  upstreams: [{ name: web, service: web, port: 80, max-fails: 3, connect-timeout: 30s }]
  routes: [{ path: /, action: { pass: web } }]
