scenario: a Tengine Ingress with its own `canary-weight-total` is split when `route` names it
source: https://github.com/alibaba/tengine-ingress/issues/111
base: [deployment, service, ingress]
with:
  route: nginx/web
ends: promoted completed
rules: [router-end-of-life]
shows: ['Ingress shop/web-canary']
---
kind: Deployment
spec:
  template:
    spec:
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
kind: Ingress
metadata:
  annotations:
    nginx.ingress.kubernetes.io/canary-weight-total: '1000'
    nginx.ingress.kubernetes.io/ssl-redirect: 'false'
spec:
  ingressClassName: opensource-ingress
  tls: [{ hosts: [shop.example], secretName: shop }]
