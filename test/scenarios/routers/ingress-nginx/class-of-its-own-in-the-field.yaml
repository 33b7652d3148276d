scenario: "a bad version is rolled back behind an Ingress with `ingressClassName: nginx-external`"
source: https://github.com/argoproj/argo-rollouts/issues/1425
base: [deployment-own-registry, service, auto-metrics]
with:
  image: registry.example/web:2-bad50
  route: ingress/web
users: ingress/web
ends: rolled-back metric-failed
rules: [preset-auto-selected, router-end-of-life]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: web}
spec:
  ingressClassName: nginx-external
  rules:
  - host: app.example.com
    http:
      paths:
      - path: /
        pathType: ImplementationSpecific
        backend:
          service:
            name: web
            port: {name: http}
