scenario: an Ingress of class `istio` is rejected, and the error suggests an HTTPRoute
source: istio.io, Kubernetes Ingress
base: [deployment, service]
users: service/web
ends: rejected route-not-found
rules: [route-none-found]
shows: [istio, HTTPRoute]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec: { ingressClassName: istio, rules: [{ host: web.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }] }
