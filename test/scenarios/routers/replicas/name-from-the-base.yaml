scenario: a Deployment name without its Kustomize prefix is rejected, and the error suggests the prefixed name
source: kubernetes-sigs/kustomize, examples/helloWorld/README.md
base: [auto-metrics]
with:
  image: registry.example/web:2
  deployment: storefront
  namespace: shop
  route: replicas
users: service/production-service
ends: rejected deployment-not-found
rules: [deployment-missing]
shows: [production-storefront]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: staging-storefront}
spec:
  replicas: 2
  selector:
    matchLabels: {app: web, variant: staging}
  template:
    metadata:
      labels: {app: web, variant: staging}
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {name: http, containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: staging-service}
spec:
  selector: {app: web, variant: staging}
  ports:
  - {name: http, port: 80, targetPort: http}
  type: LoadBalancer
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: production-storefront}
spec:
  replicas: 2
  selector:
    matchLabels: {app: web, variant: production}
  template:
    metadata:
      labels: {app: web, variant: production}
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {name: http, containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: production-service}
spec:
  selector: {app: web, variant: production}
  ports:
  - {name: http, port: 80, targetPort: http}
  type: LoadBalancer
