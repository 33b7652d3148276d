scenario: with no namespace set anywhere, as on k3s, the Deployment is found in `default`
source: AD1N1993/devops-backend, .github/workflows/deploy-k8s.yml
with:
  image: backend=acme/backend:sha-4f2a9c1d7b3e5a60918273645546372819a0b1c2
  deployment: backend
  namespace: ''
  kubeconfig: ''
  route: replicas
env:
  HOME: '{{workspace}}/home'
  KUBECONFIG: ''
files:
  home/.kube/config: |
    apiVersion: v1
    kind: Config
    clusters:
    - name: c
      cluster: {server: '{{server}}'}
    users:
    - name: u
      user: {token: '{{token}}'}
    contexts:
    - name: default
      context: {cluster: c, user: u}
    current-context: default
ends: promoted completed
---
apiVersion: v1
kind: Namespace
metadata: {name: default}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: backend, namespace: default}
spec:
  replicas: 2
  selector:
    matchLabels: {app: backend}
  template:
    metadata:
      labels: {app: backend}
    spec:
      containers:
      - name: backend
        image: acme/backend:sha-1b7e0d2
        ports:
        - {name: http, containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata:
  name: backend
  labels: {app: backend}
  namespace: default
spec:
  selector: {app: backend}
  ports:
  - {port: 80, targetPort: http}
