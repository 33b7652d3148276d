scenario: a `git describe` tag from a new repository is promoted by container name, using `~/.kube/config`
source: weters/mondaynightpoker-server, .github/workflows/ci.yaml
base: [deployment, service, ingress]
with:
  image: web=ghcr.io/acme/web:v1.4.0-3-g4f2a9c1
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
rules: [router-end-of-life]
---
kind: Deployment
spec:
  replicas: 1
  template:
    spec:
      containers:
      - {name: web, image: 'ghcr.io/acme/web/web:v1.4.0'}
---
kind: Service
spec:
  ports:
  - {port: 5080}
---
kind: Ingress
spec:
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
