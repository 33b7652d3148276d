scenario: a version by git describe, for a container by name and from a shorter repository, is released with the kubeconfig in the home folder
source: weters/mondaynightpoker-server, .github/workflows/ci.yaml
with:
  image: web=ghcr.io/acme/web:v1.4.0-3-g4f2a9c1
  deployment: web
  kubeconfig: ''
env:
  HOME: '{{workspace}}/home'
  KUBECONFIG: ''
files:
  home/.kube/config: |
    apiVersion: v1
    kind: Config
    clusters:
    - name: prod
      cluster: {server: '{{server}}'}
    users:
    - name: prod
      user: {token: '{{token}}'}
    contexts:
    - name: prod
      context: {cluster: prod, user: prod, namespace: shop}
    current-context: prod
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 1
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers:
      - {name: web, image: 'ghcr.io/acme/web/web:v1.4.0'}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
  ports:
  - {port: 5080}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: web}
spec:
  ingressClassName: nginx
  tls:
  - hosts: [shop.example]
    secretName: web-tls
  rules:
  - host: shop.example
    http:
      paths:
      - path: /
        pathType: ImplementationSpecific
        backend:
          service:
            name: web
            port: {number: 5080}
