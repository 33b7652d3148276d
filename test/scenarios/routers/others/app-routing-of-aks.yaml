scenario: an Ingress of the AKS application routing add-on is discovered and split
source: https://github.com/Azure/AKS/issues/4053
base: [deployment, service]
users: ingress/web
ends: promoted completed
rules: [router-end-of-life]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec: { ingressClassName: webapprouting.kubernetes.azure.com, rules: [{ host: web.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }] }
