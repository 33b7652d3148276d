scenario: mergeable Ingresses of F5, whose class is nginx, are told the kind that splits there
source: https://github.com/nginx/kubernetes-ingress/issues/464
with:
  image: registry.example/web:2
  deployment: web
ends: rejected route-not-found
shows:
- VirtualServer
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
  name: master
  annotations: {nginx.org/mergeable-ingress-type: master}
spec:
  ingressClassName: nginx
  rules:
  - {host: app.example.com}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web-minion
  annotations: {nginx.org/mergeable-ingress-type: minion}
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
