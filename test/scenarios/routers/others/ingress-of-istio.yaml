scenario: an Ingress that Istio serves is refused with what splits there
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
