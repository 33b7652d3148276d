scenario: the kubeconfig that k8s-set-context makes of a service account, with one cluster, one user and no names, is read
source: https://github.com/Azure/k8s-set-context/issues/48
with:
  image: registry.example/web:2
  deployment: web
  namespace: shop
  metrics: |
    - preset: auto
users: ingress/web
ends: promoted completed
env:
  KUBECONFIG: '{{workspace}}/kubeconfig_17'
files:
  kubeconfig_17: |
    {"apiVersion":"v1","kind":"Config","clusters":[{"cluster":{"server":"{{server}}"}}],"users":[{"user":{"token":"{{token}}"}}]}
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
