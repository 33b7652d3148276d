scenario: a manifest is promoted with an image from a registry at an IP address and port
source: https://github.com/Azure/k8s-deploy/issues/280
with:
  manifest: deployment.yaml
  image: 192.0.2.10:5000/score/api:3f2a9c1d7e5b4a6c8d0e1f2a3b4c5d6e7f809a1b
files:
  deployment.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: api }
    spec:
      replicas: 1
      selector: { matchLabels: { app: api } }
      template:
        metadata: { labels: { app: api } }
        spec: { containers: [{ name: api, image: api:latest, ports: [{ name: http, containerPort: 8080 }] }] }
users: ingress/api
ends: promoted completed
rules: [router-end-of-life]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: api }
spec:
  replicas: 1
  selector: { matchLabels: { app: api } }
  template:
    metadata: { labels: { app: api } }
    spec:
      containers:
        - { name: api, image: 192.0.2.10:5000/score/api:1, ports: [{ name: http, containerPort: 8080 }] }
---
apiVersion: v1
kind: Service
metadata: { name: api }
spec: { selector: { app: api }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: api }
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example
      http:
        paths: [{ path: /, pathType: Prefix, backend: { service: { name: api, port: { number: 80 } } } }]
