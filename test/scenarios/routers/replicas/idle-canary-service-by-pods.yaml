scenario: "an app behind a Traefik Ingress, with an unused canary Service, is promoted with `route: replicas`"
source: https://github.com/argoproj/argo-rollouts/issues/1760
base: [deployment]
with:
  route: replicas
ends: promoted completed
---
kind: Deployment
spec:
  replicas: 4
  template:
    spec:
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web-stable }
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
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
metadata: { name: web }
spec:
  ingressClassName: traefik
  rules:
    - host: shop.example
      http:
        paths:
          - { path: /, pathType: Prefix, backend: { service: { name: web-stable, port: { number: 80 } } } }
