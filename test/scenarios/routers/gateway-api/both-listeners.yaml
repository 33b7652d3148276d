scenario: a release through an HTTPRoute attached to two listeners of one Gateway is promoted
source: https://github.com/Kong/kubernetes-ingress-controller/issues/3221
base: [deployment, service]
users: httproute/web
ends: promoted completed
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: { name: public }
spec: { gatewayClassName: kong, listeners: [{ name: http, port: 80, protocol: HTTP }, { name: https, port: 443, protocol: HTTPS, tls: { certificateRefs: [{ name: web }] } }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: public, sectionName: http }, { name: public, sectionName: https }]
  rules: [{ backendRefs: [{ name: web, port: 80 }] }]
