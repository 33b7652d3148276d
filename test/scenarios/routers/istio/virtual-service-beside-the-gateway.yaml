scenario: a VirtualService that lies in the namespace of the gateway is refused with where it has to be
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
