scenario: a canary Ingress for the same path in another namespace is rejected, because ingress-nginx allows only one
source: https://github.com/kubernetes/ingress-nginx/issues/9944
base: [deployment, service, ingress]
ends: rejected route-unsupported
rules: [nginx-canary-elsewhere, router-end-of-life]
shows: [next/web]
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
kind: Namespace
metadata: { name: next }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  namespace: next
  annotations:
    nginx.ingress.kubernetes.io/canary: 'true'
    nginx.ingress.kubernetes.io/canary-weight: '40'
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example
      http:
        paths:
          - { path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }
