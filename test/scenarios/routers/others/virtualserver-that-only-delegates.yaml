scenario: a VirtualServer that only delegates is rejected, and the error suggests its VirtualServerRoute
source: nginx/kubernetes-ingress, examples/custom-resources/basic-configuration-vsr/cafe-virtual-server.yaml
base: [deployment-own-registry, service-unnamed-port]
with:
  route: virtualserver/web
ends: rejected route-not-found
rules: [route-delegates]
shows: [virtualserverroute/web-paths]
---
apiVersion: k8s.nginx.org/v1
kind: VirtualServer
metadata: { name: web }
spec:
  host: shop.example
  upstreams: [{ name: web, service: web, port: 80 }]
  routes: [{ path: /, route: shop/web-paths }]
