scenario: "an Azure Application Gateway Ingress is rejected, and the error suggests an HTTPRoute or `route: replicas`"
source: AKS, with its add-on for Application Gateway
base: [deployment, service]
users: service/web
ends: rejected route-not-found
rules: [route-none-found]
shows: [azure-application-gateway, HTTPRoute, "route: replicas"]
hides: ["`nginx/web`"]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web, annotations: { appgw.ingress.kubernetes.io/backend-path-prefix: / } }
spec: { ingressClassName: azure-application-gateway, rules: [{ host: web.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }] }
