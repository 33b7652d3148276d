scenario: route discovery finds an Ingress with MicroK8s's nginx class `public`
source: microk8s enable ingress
base: [deployment, service]
users: ingress/web
ends: promoted completed
rules: [router-end-of-life]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web, managedFields: [{ manager: nginx-ingress-controller, operation: Update, apiVersion: networking.k8s.io/v1, fieldsType: FieldsV1, subresource: status, fieldsV1: { "f:status": { "f:loadBalancer": { "f:ingress": {} } } } }] }
spec: { ingressClassName: public, rules: [{ host: web.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }] }
