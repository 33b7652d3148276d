scenario: a bad version is rolled back behind an Ingress whose two paths use two ports of the Service
source: https://github.com/rancher/rancher/issues/25903
base: [deployment, service, ingress, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
users: ingress/web
ends: rolled-back metric-failed
rules: [preset-auto-selected, router-end-of-life]
---
kind: Deployment
spec:
  template:
    spec:
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }, { name: admin, containerPort: 8081 }]
---
kind: Service
spec:
  ports: [{ name: http, port: 80, targetPort: http }, { name: http-admin, port: 81, targetPort: admin }]
---
kind: Ingress
spec:
  rules:
    - host: shop.example
      http:
        paths:
          - { path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }
          - { path: /admin, pathType: Prefix, backend: { service: { name: web, port: { number: 81 } } } }
