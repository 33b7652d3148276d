scenario: "`container=image` is promoted when the repository is named differently from the container and the Deployment"
source: https://github.com/steebchen/kubectl/issues/16
with:
  deployment: website
  image: website=123456789012.dkr.ecr.us-east-2.amazonaws.com/ssr:bc26f98b47e
users: ingress/website
ends: promoted completed
rules: [router-end-of-life]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: website
  annotations: { kubernetes.io/change-cause: kubectl set image --record deployment/website }
spec:
  replicas: 2
  selector: { matchLabels: { app: website } }
  template:
    metadata: { labels: { app: website } }
    spec:
      containers:
        - name: website
          image: 123456789012.dkr.ecr.us-east-2.amazonaws.com/ssr:5be8a58b7a8
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: website }
spec: { selector: { app: website }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: website }
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example
      http:
        paths: [{ path: /, pathType: Prefix, backend: { service: { name: website, port: { number: 80 } } } }]
