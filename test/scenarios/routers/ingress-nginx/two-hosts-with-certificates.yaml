scenario: a release through an Ingress with a certificate, two hosts and a www redirect is promoted
source: https://github.com/argoproj/argo-rollouts/issues/1708
base: [deployment, service]
users: ingress/web
ends: promoted completed
rules: [router-end-of-life]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web, annotations: { cert-manager.io/cluster-issuer: letsencrypt, nginx.ingress.kubernetes.io/from-to-www-redirect: "true", nginx.ingress.kubernetes.io/ssl-redirect: "true" } }
spec: { ingressClassName: nginx, tls: [{ hosts: [example.com, www.example.com], secretName: web-tls }], rules: [{ host: example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }, { host: www.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }] }
