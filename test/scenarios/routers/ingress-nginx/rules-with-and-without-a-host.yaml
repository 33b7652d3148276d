scenario: a bad version behind one path with a host and three without is rolled back
source: https://github.com/fluxcd/flagger/issues/629
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  metrics: |
    - preset: auto
users: ingress/web
ends: rolled-back metric-failed
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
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
          - path: /ui/
            pathType: Prefix
            backend: { service: { name: web, port: { name: http } } }
    - http:
        paths:
          - path: /a/
            pathType: Prefix
            backend: { service: { name: web, port: { name: http } } }
          - path: /b/
            pathType: Prefix
            backend: { service: { name: web, port: { name: http } } }
          - path: /c/
            pathType: Prefix
            backend: { service: { name: web, port: { name: http } } }
