scenario: a release through an Ingress with TLS, cert-manager, a rewrite and its class in an annotation is promoted
source: cert-manager.io, Securing NGINX-ingress
base: [deployment, service]
users: ingress/web
ends: promoted completed
rules: [router-end-of-life]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  annotations: { kubernetes.io/ingress.class: nginx, cert-manager.io/cluster-issuer: letsencrypt, nginx.ingress.kubernetes.io/rewrite-target: /$2 }
spec:
  tls: [{ hosts: [web.example], secretName: web-tls }]
  rules: [{ host: web.example, http: { paths: [{ path: "/web(/|$)(.*)", pathType: ImplementationSpecific, backend: { service: { name: web, port: { name: http } } } }] } }]
