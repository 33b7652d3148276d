scenario: a canary Ingress left by Argo Rollouts is rejected, because ingress-nginx allows only one
source: https://github.com/argoproj/argo-rollouts/issues/4751
base: [deployment, service, ingress]
users: ingress/web
ends: rejected route-unsupported
rules: [nginx-canary-exists, bypass-service, router-end-of-life]
shows: [web-web-canary]
---
apiVersion: v1
kind: Service
metadata: { name: web-preview }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web-web-canary, annotations: { nginx.ingress.kubernetes.io/canary: "true", nginx.ingress.kubernetes.io/canary-weight: "0" } }
spec:
  ingressClassName: nginx
  rules: [{ host: shop.example, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web-preview, port: { number: 80 } } } }] } }]
