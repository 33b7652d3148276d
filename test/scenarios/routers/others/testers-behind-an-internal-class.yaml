scenario: "an Ingress with the class annotation `internal` is promoted with `route: nginx/web` and a `preview` header"
source: https://github.com/kubernetes/ingress-nginx/issues/4218
base: [deployment-own-registry, service-numeric-target, auto-metrics]
with:
  route: nginx/web
  preview: header release-channel=next
  allow: counted-preview
users: ingress/web
ends: promoted completed
rules: [nginx-unknown-class, preset-auto-selected, preview-counted, router-end-of-life]
---
kind: Deployment
spec:
  template:
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {containerPort: 8080}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  annotations: {kubernetes.io/ingress.class: internal, kubernetes.io/ingress.allow-http: 'false', ingress.kubernetes.io/ssl-redirect: 'true'}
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
