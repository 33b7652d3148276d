scenario: a cert-manager HTTP-01 solver's Ingress, Service and pod do not affect the release
source: https://github.com/cert-manager/cert-manager/issues/5260
base: [deployment, service]
users: ingress/web
ends: promoted completed
rules: [router-end-of-life]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec: { ingressClassName: nginx, rules: [{ host: web.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: cm-acme-http-solver-x7k2p }
spec: { ingressClassName: nginx, rules: [{ host: web.example.com, http: { paths: [{ path: /.well-known/acme-challenge/abc, pathType: Prefix, backend: { service: { name: cm-acme-http-solver-9d4ls, port: { number: 8089 } } } }] } }] }
---
apiVersion: v1
kind: Service
metadata: { name: cm-acme-http-solver-9d4ls, labels: { acme.cert-manager.io/http01-solver: "true" } }
spec: { type: NodePort, selector: { acme.cert-manager.io/http-domain: "1", acme.cert-manager.io/http01-solver: "true" }, ports: [{ name: http, port: 8089, targetPort: 8089 }] }
---
apiVersion: v1
kind: Pod
metadata: { name: cm-acme-http-solver-b2c3d, labels: { acme.cert-manager.io/http-domain: "1", acme.cert-manager.io/http01-solver: "true" } }
spec: { containers: [{ name: acmesolver, image: "quay.io/jetstack/cert-manager-acmesolver:v1.17.2", ports: [{ name: http, containerPort: 8089 }] }] }
