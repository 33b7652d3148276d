scenario: a kubeconfig in config, where a kubectl action takes it, is told its input and is not shown
source: steebchen/kubectl, README.md
with:
  image: registry.example/web:2
  deployment: web
  namespace: shop
  metrics: |
    - preset: auto
  config: YXBpVmVyc2lvbjogdjEKa2luZDogQ29uZmlnCmNsdXN0ZXJzOgotIG5hbWU6IHByb2QKICBjbHVzdGVyOgogICAgc2VydmVyOiBodHRwczovL2NsdXN0ZXIuZXhhbXBsZQogICAgaW5zZWN1cmUtc2tpcC10bHMtdmVyaWZ5OiB0cnVlCnVzZXJzOgotIG5hbWU6IGRlcGxveQogIHVzZXI6CiAgICB0b2tlbjogbWFkZS11cC10b2tlbi0wMTIzNDU2Nzg5CmNvbnRleHRzOgotIG5hbWU6IHByb2QKICBjb250ZXh0OgogICAgY2x1c3RlcjogcHJvZAogICAgdXNlcjogZGVwbG95CmN1cnJlbnQtY29udGV4dDogcHJvZAo=
users: ingress/web
ends: rejected invalid-config
shows:
- kubeconfig
hides:
- YXBpVmVyc2lvbjogdjEKa2luZDogQ29uZmlnCmNs
- cGxveQogIHVzZXI6CiAgICB0b2tlbjogbWFkZS11
- made-up-token-0123456789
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
