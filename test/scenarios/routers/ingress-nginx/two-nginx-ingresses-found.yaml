scenario: two ingress-nginx Ingresses for one Service need no `route`, because they can only be split together
source: ingress-nginx, one Ingress for each host
base: [deployment-own-registry, service-unnamed-port]
users: ingress/web2
ends: promoted completed
rules: [router-end-of-life]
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
