scenario: a backend on paths of two Ingresses that share the frontend's host is promoted
source: https://github.com/suitenumerique/meet/pull/554
with:
  image: ghcr.io/acme/backend:2
  deployment: backend
ends: promoted completed
rules: [router-end-of-life]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: backend }
spec:
  replicas: 2
  selector: { matchLabels: { app: backend } }
  template:
    metadata: { labels: { app: backend } }
    spec:
      containers:
        - { name: backend, image: ghcr.io/acme/backend:1, ports: [{ name: http, containerPort: 8080 }] }
---
apiVersion: v1
kind: Service
metadata: { name: backend }
spec: { selector: { app: backend }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: frontend }
spec:
  replicas: 2
  selector: { matchLabels: { app: frontend } }
  template:
    metadata: { labels: { app: frontend } }
    spec:
      containers:
        - name: frontend
          image: ghcr.io/acme/frontend:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: frontend }
spec: { selector: { app: frontend }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: meet, annotations: { cert-manager.io/cluster-issuer: zerossl } }
spec:
  ingressClassName: nginx
  tls: [{ hosts: [shop.example], secretName: meet-tls }]
  rules:
    - host: shop.example
      http:
        paths:
          - { path: /, pathType: Prefix, backend: { service: { name: frontend, port: { number: 80 } } } }
          - { path: /api/v, pathType: Prefix, backend: { service: { name: backend, port: { number: 80 } } } }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: meet-admin }
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example
      http:
        paths:
          - { path: /admin, pathType: Prefix, backend: { service: { name: backend, port: { number: 80 } } } }
          - path: /static
            pathType: Prefix
            backend: { service: { name: backend, port: { number: 80 } } }
