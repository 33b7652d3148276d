scenario: a certificate is renewed meanwhile, with an Ingress, a Service and a pod of cert-manager
source: https://github.com/cert-manager/cert-manager/issues/5260
with:
  image: ghcr.io/acme/web:2
  deployment: web
users: ingress/web
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers: [{ name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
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
