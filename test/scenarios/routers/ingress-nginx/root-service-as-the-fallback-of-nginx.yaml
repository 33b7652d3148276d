scenario: "`weights: 100` is promoted behind an Ingress whose `default-backend` is a second Service for the same pods"
source: https://github.com/argoproj/argo-rollouts/issues/1820
base: [deployment, service]
with:
  route: nginx/web
  weights: 100
users: ingress/web
ends: promoted completed
rules: [bypass-service, router-end-of-life]
---
apiVersion: v1
kind: Service
metadata: { name: web-root }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web, annotations: { nginx.ingress.kubernetes.io/default-backend: web-root } }
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example
      http:
        paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }]
