scenario: a canary Ingress left on the same Service as the main one is refused by its name
source: https://github.com/kubernetes/ingress-nginx/issues/3952
base: [deployment, service-numeric-target, ingress]
ends: rejected route-unsupported
rules: [nginx-canary-exists, router-end-of-life]
shows: [web-next]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web-next
  annotations: { nginx.ingress.kubernetes.io/canary: "true", nginx.ingress.kubernetes.io/canary-weight: "0" }
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example
      http:
        paths: [ { path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } } ]
