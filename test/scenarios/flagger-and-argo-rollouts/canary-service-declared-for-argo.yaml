scenario: a canary Service that a chart still declares for Argo Rollouts is rejected, and the error suggests a kubectl command
source: https://github.com/argoproj/argo-rollouts/issues/2524
base: [deployment, service]
ends: rejected object-exists
rules: [canary-name-taken]
shows: [web-canary, kubectl]
---
kind: Deployment
spec:
  strategy: { rollingUpdate: { maxSurge: 50%, maxUnavailable: 25% } }
  template:
    spec:
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web-canary }
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  annotations:
    cert-manager.io/issuer: 'letsencrypt'
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example
      http:
        paths:
          - { path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }
