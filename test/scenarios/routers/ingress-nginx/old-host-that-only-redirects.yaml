scenario: a bad version is rolled back when a second Ingress only redirects an old host
source: https://github.com/kubernetes/ingress-nginx/issues/9453
base: [deployment-own-registry, service, ingress, auto-metrics]
with:
  image: registry.example/web:2-bad50
users: ingress/web
ends: rolled-back metric-failed
rules: [preset-auto-selected, router-end-of-life]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: former
  annotations: {nginx.ingress.kubernetes.io/temporal-redirect: 'https://shop.example'}
spec:
  ingressClassName: nginx
  rules:
  - host: former.example
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: web
            port: {number: 80}
