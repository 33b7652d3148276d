scenario: a kubeconfig is named with the tilde that the step before wrote it with
source: https://github.com/bitovi/github-actions-deploy-eks-helm/issues/33
with:
  image: registry.example/web:2
  deployment: web
  namespace: shop
  metrics: |
    - preset: auto
  kubeconfig: ~/.kube/config
users: ingress/web
ends: promoted completed
env:
  HOME: '{{workspace}}/home'
files:
  home/.kube/config: |
    apiVersion: v1
    kind: Config
    clusters:
    - name: prod
      cluster:
        server: '{{server}}'
        insecure-skip-tls-verify: true
    users:
    - name: deploy
      user:
        token: '{{token}}'
    contexts:
    - name: prod
      context:
        cluster: prod
        user: deploy
    current-context: prod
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
        - {containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
  ports:
  - {port: 80, targetPort: 8080}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: web}
spec:
  ingressClassName: nginx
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
