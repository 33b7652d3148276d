scenario: a VirtualService in the gateway's namespace is rejected as not found when `route` omits the namespace
source: https://github.com/fluxcd/flagger/issues/77
base: [deployment, service]
with:
  route: virtualservice/web
users: service/web
ends: rejected route-not-found
rules: [route-missing]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web, namespace: istio-system }
spec: { hosts: [web.example.com], gateways: [public], http: [{ route: [{ destination: { host: web.shop.svc.cluster.local } }] }] }
