scenario: an Ingress of Skipper with filters and a predicate is released
source: https://github.com/fluxcd/flagger/issues/452
with:
  image: registry.example/web:2
  deployment: web
  route: ingress/web
ends: promoted completed
shows:
- Ingress
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {name: http, containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
  ports:
  - {name: http, port: 80, targetPort: http}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  annotations: {kubernetes.io/ingress.class: skipper, zalando.org/skipper-filter: 'ratelimit(50, "1m") -> compress()', zalando.org/skipper-predicate: 'Methods("GET",
      "POST")'}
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
            port: {number: 80}
