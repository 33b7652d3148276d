scenario: an Ingress that reaches the Service through an ExternalName alias is rejected, and the error names the alias
source: https://github.com/kubernetes/kubernetes/issues/40870
base: [deployment, service]
ends: rejected route-not-found
rules: [route-none-found]
shows: [ExternalName, Service shop]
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
apiVersion: v1
kind: Service
metadata: { name: shop }
spec:
  type: ExternalName
  externalName: web.shop.svc.cluster.local
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example
      http:
        paths:
          - { path: /, pathType: Prefix, backend: { service: { name: shop, port: { number: 80 } } } }
