scenario: an Ingress that uses the container port instead of the Service port, which ingress-nginx accepts, is promoted
source: https://github.com/fluxcd/flagger/issues/355
with:
  image: registry.example/podinfo:3.1.1
  deployment: podinfo
  route: nginx/podinfo
ends: promoted completed
rules: [router-end-of-life]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: podinfo}
spec:
  replicas: 2
  selector:
    matchLabels: {app: podinfo}
  template:
    metadata:
      labels: {app: podinfo}
    spec:
      containers:
      - name: podinfod
        image: registry.example/podinfo:3.1.0
        ports:
        - {name: http, containerPort: 9898}
---
apiVersion: v1
kind: Service
metadata: {name: podinfo}
spec:
  selector: {app: podinfo}
  ports:
  - {name: http, port: 80, targetPort: 9898}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: podinfo
  annotations: {kubernetes.io/ingress.class: nginx}
spec:
  rules:
  - host: app.example.com
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: podinfo
            port: {number: 9898}
