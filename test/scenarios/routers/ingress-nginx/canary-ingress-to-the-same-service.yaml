scenario: a leftover canary Ingress that points to the stable Service is rejected, and the error names it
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
