scenario: an existing canary Ingress that repeats the root path to reroute another path is rejected, and the error names it
source: https://github.com/kubernetes/ingress-nginx/issues/5327
base: [deployment, service]
ends: rejected route-unsupported
rules: [nginx-canary-exists, router-end-of-life]
shows: [rewritten]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: feature }
spec:
  replicas: 2
  selector: { matchLabels: { app: feature } }
  template:
    metadata: { labels: { app: feature } }
    spec:
      containers:
        - name: feature
          image: ghcr.io/acme/feature:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: feature }
spec: { selector: { app: feature }, ports: [{ name: http, port: 80, targetPort: http }] }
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
          - path: /
            pathType: Prefix
            backend: { service: { name: web, port: { number: 80 } } }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: rewritten
  annotations:
    nginx.ingress.kubernetes.io/canary: "true"
    nginx.ingress.kubernetes.io/canary-by-header: new
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example
      http:
        paths:
          - path: /
            pathType: Prefix
            backend: { service: { name: web, port: { number: 80 } } }
          - path: /feature/a
            pathType: Prefix
            backend: { service: { name: feature, port: { number: 80 } } }
