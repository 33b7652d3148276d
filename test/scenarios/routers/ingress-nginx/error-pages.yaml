scenario: an Ingress with custom error pages gets a warning that the canary receives some of those requests
source: https://kubernetes.github.io/ingress-nginx/user-guide/nginx-configuration/annotations/#custom-http-errors
base: [deployment, service-unnamed-port]
users: ingress/web
ends: promoted completed
rules: [nginx-error-pages, router-end-of-life]
shows: [default-backend]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web, annotations: { nginx.ingress.kubernetes.io/custom-http-errors: "404,503", nginx.ingress.kubernetes.io/default-backend: pages } }
spec: { ingressClassName: nginx, rules: [{ host: shop.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }] }
