scenario: an Ingress of class `kong` is rejected, and the error suggests an HTTPRoute
source: https://github.com/argoproj/argo-rollouts/issues/782
base: [deployment, service]
ends: rejected route-not-found
rules: [route-none-found]
shows: [class kong, HTTPRoute]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web, annotations: { konghq.com/strip-path: "true" } }
spec:
  ingressClassName: kong
  rules: [{ host: shop.example, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }]
