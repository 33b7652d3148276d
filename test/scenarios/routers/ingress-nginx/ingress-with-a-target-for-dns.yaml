scenario: an Ingress that gives ExternalDNS a fixed address is released without a word about DNS
source: https://github.com/argoproj/argo-rollouts/issues/3574
with:
  image: registry.example/web:2
  deployment: web
  metrics: |
    - preset: auto
users: ingress/web
ends: promoted completed
hides:
- external-dns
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
  annotations: {external-dns.alpha.kubernetes.io/target: 192.0.2.10}
spec:
  ingressClassName: nginx
  rules:
  - host: app.example.com
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: web
            port: {number: 80}
