scenario: "a classless Ingress served by Traefik on k3s is rejected, and the error suggests an IngressRoute or `route: replicas`"
source: k3s, which comes with Traefik
base: [deployment, service]
users: service/web
ends: rejected route-not-found
rules: [route-none-found]
shows: [Traefik, IngressRoute, "route: replicas"]
hides: ["`nginx/web`"]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web, managedFields: [{ manager: traefik, operation: Update, apiVersion: networking.k8s.io/v1, fieldsType: FieldsV1, subresource: status, fieldsV1: { "f:status": { "f:loadBalancer": { "f:ingress": {} } } } }] }
spec: { rules: [{ host: web.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }] }
