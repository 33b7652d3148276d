scenario: a bad version is rolled back behind an Ingress with four regex paths that share a rewrite
source: https://github.com/kubernetes/ingress-nginx/issues/5689
base: [deployment, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
users: ingress/web
ends: rolled-back metric-failed
rules: [preset-auto-selected, router-end-of-life]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 9543, targetPort: http }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  annotations:
    nginx.ingress.kubernetes.io/rewrite-target: /app/$2
    nginx.ingress.kubernetes.io/use-regex: "true"
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example
      http:
        paths:
          - path: /a(/|$)(.*)
            pathType: ImplementationSpecific
            backend: { service: { name: web, port: { number: 9543 } } }
          - path: /b(/|$)(.*)
            pathType: ImplementationSpecific
            backend: { service: { name: web, port: { number: 9543 } } }
          - path: /c(/|$)(.*)
            pathType: ImplementationSpecific
            backend: { service: { name: web, port: { number: 9543 } } }
          - path: /d(/|$)(.*)
            pathType: ImplementationSpecific
            backend: { service: { name: web, port: { number: 9543 } } }
