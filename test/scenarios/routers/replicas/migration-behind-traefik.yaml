scenario: "an app behind a Traefik Ingress is promoted with `route: replicas`, and the report names its migration container"
source: ARCircle/Kojirer, k8s/overlays/prod/deployment-patch.yaml
base: [deployment]
with:
  image: web:4f2a9c1
  route: replicas
ends: promoted completed
rules: [image-container-left-behind, image-stable-mutable-tag]
shows: [db-migrate]
---
kind: Deployment
spec:
  template:
    spec:
      containers:
      - name: web
        image: web:latest
        ports:
        - {containerPort: 52600}
      initContainers:
      - name: db-migrate
        image: web:latest
        command: [sh, -lc, migrate]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: studio}
spec:
  replicas: 1
  selector:
    matchLabels: {app: studio}
  template:
    metadata:
      labels: {app: studio}
    spec:
      containers:
      - name: studio
        image: web:latest
        ports:
        - {containerPort: 5555}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
  ports:
  - {name: http, port: 80, targetPort: 52600}
---
apiVersion: v1
kind: Service
metadata: {name: studio}
spec:
  selector: {app: studio}
  ports:
  - {name: http, port: 5555, targetPort: 5555}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  annotations: {traefik.ingress.kubernetes.io/router.middlewares: shop-https@kubernetescrd}
spec:
  ingressClassName: traefik
  tls:
  - hosts: [shop.example]
    secretName: web-tls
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
