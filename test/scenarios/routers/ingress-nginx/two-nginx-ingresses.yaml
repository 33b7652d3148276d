scenario: naming one of two ingress-nginx Ingresses for a Service splits both, with a warning
source: ingress-nginx, one Ingress for each host
base: [deployment-own-registry, service-unnamed-port]
with:
  route: nginx/web
users: ingress/web
ends: promoted completed
rules: [route-also-split, router-end-of-life]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec: { ingressClassName: nginx, rules: [{ host: a.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web2 }
spec: { ingressClassName: nginx, rules: [{ host: b.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }] }
