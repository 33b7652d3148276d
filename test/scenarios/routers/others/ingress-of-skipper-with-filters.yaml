scenario: a release through a Skipper Ingress with filters and a predicate is promoted
source: https://github.com/fluxcd/flagger/issues/452
base: [deployment-own-registry, service]
with:
  route: ingress/web
ends: promoted completed
shows:
- Ingress
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  annotations: {kubernetes.io/ingress.class: skipper, zalando.org/skipper-filter: 'ratelimit(50, "1m") -> compress()', zalando.org/skipper-predicate: 'Methods("GET",
      "POST")'}
spec:
  rules:
  - host: shop.example
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: web
            port: {number: 80}
