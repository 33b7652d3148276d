scenario: a static site on two hosts that exports no metrics is promoted without canary analysis
source: ABConvert/spark-os-website, k8s/base/ingress.yaml
with:
  image: ghcr.io/acme/web:2
  deployment: web
ends: promoted completed
rules: [image-stable-mutable-tag, router-end-of-life]
shows: [metrics]
---
apiVersion: v1
kind: Secret
metadata: {name: pull}
stringData: {key: made-up-4410}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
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
        readinessProbe:
          httpGet: {path: /ready, port: 8080}
          initialDelaySeconds: 3
      imagePullSecrets:
      - {name: pull}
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
  annotations: {cert-manager.io/cluster-issuer: live, nginx.ingress.kubernetes.io/ssl-redirect: 'false'}
spec:
  ingressClassName: nginx
  tls:
  - hosts: [shop.example, www.shop.example]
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
  - host: www.shop.example
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: web
            port: {number: 80}
