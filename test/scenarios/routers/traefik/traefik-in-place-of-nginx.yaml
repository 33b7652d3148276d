scenario: a release through an Ingress of class `nginx` that Traefik serves is promoted
source: https://github.com/traefik/traefik/pull/12739
base: [deployment, service]
users: ingress/web
ends: promoted completed
rules: [router-end-of-life]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web, managedFields: [{ manager: traefik, operation: Update, apiVersion: networking.k8s.io/v1, fieldsType: FieldsV1, subresource: status, fieldsV1: { "f:status": { "f:loadBalancer": { "f:ingress": {} } } } }] }
spec: { ingressClassName: nginx, rules: [{ host: web.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }] }
