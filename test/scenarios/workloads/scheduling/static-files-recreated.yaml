scenario: a server of static files with the strategy Recreate is told what lets it go on
source: 5stackgg/5stack-example-plugin, k8s/base/deployment.yaml
with:
  image: ghcr.io/acme/web:2
  deployment: web
ends: rejected unsafe-strategy
shows: [Recreate, RollingUpdate, 'allow: Recreate']
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  strategy: {type: Recreate}
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers:
      - name: web
        image: ghcr.io/acme/web:latest
        ports:
        - {name: http, containerPort: 80}
        imagePullPolicy: Always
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
