scenario: what kubectl config view prints has no credentials, and is told the flag that keeps them
source: steebchen/kubectl, README.md
with:
  image: registry.example/web:2
  deployment: web
  namespace: shop
  metrics: |
    - preset: auto
  kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters:
    - name: prod
      cluster:
        server: '{{server}}'
        certificate-authority-data: DATA+OMITTED
    users:
    - name: deploy
      user:
        token: REDACTED
    contexts:
    - name: prod
      context:
        cluster: prod
        user: deploy
    current-context: prod
users: ingress/web
ends: rejected cluster-unreachable
shows:
- --raw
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
