scenario: a bad version is rolled back behind two classless Ingresses with ingress-nginx annotations and a NodePort Service
source: https://github.com/kubernetes/ingress-nginx/issues/7896
base: [deployment, service, auto-metrics]
with:
  image: registry.example/web:2-bad50
users: ingress/web
ends: rolled-back metric-failed
rules: [preset-auto-selected, router-end-of-life]
---
kind: Deployment
spec:
  replicas: 1
  template:
    spec:
      containers:
      - {name: web, image: 'registry.example/web:1'}
---
kind: Service
spec:
  type: NodePort
  ports:
  - {port: 8080, targetPort: 8080}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  annotations: {nginx.ingress.kubernetes.io/rewrite-target: /$1}
spec:
  rules:
  - host: shop.example
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: web
            port: {number: 8080}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web2
  annotations: {nginx.ingress.kubernetes.io/rewrite-target: /$1}
spec:
  rules:
  - host: second.example
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: web
            port: {number: 8080}
