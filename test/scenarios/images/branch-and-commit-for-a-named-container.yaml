scenario: "`container=image`, as passed to `kubectl set image`, is accepted unchanged"
source: 30spb/Alexandria30, .github/workflows/deploy-k8s.yml
with:
  image: books30=acme/books30:main-4f2a9c1d7b3e5a60918273645546372819a0b1c2
  deployment: books-deployment
  kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters:
    - name: c
      cluster: {server: '{{server}}'}
    users:
    - name: u
      user: {token: '{{token}}'}
    contexts:
    - name: prod
      context: {cluster: c, user: u, namespace: shop}
    current-context: prod
  namespace: ''
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: books-deployment}
spec:
  replicas: 2
  selector:
    matchLabels: {app: books-deployment}
  template:
    metadata:
      labels: {app: books-deployment}
    spec:
      containers:
      - name: books30
        image: acme/books30:main-1b7e0d2
        ports:
        - {name: http, containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata:
  name: books-deployment
  labels: {app: books-deployment}
spec:
  selector: {app: books-deployment}
  ports:
  - {port: 80, targetPort: http}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: books-deployment}
spec:
  parentRefs:
  - {name: web}
  rules:
  - backendRefs:
    - {name: books-deployment, port: 80}
