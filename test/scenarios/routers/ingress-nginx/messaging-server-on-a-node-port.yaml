scenario: a messaging server on a fixed node port, with two connection paths and a long `drain`, is promoted
source: https://github.com/centrifugal/helm-charts/blob/HEAD/charts/centrifugo/templates/service.yaml
with:
  image: registry.example/centrifugo:v5.4.1
  deployment: centrifugo
  drain: 5m
ends: promoted completed
rules: [helm-managed, router-end-of-life]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: centrifugo
  labels: {app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: centrifugo, meta.helm.sh/release-namespace: shop}
spec:
  replicas: 2
  selector:
    matchLabels: {app.kubernetes.io/name: centrifugo, app.kubernetes.io/instance: centrifugo}
  template:
    metadata:
      labels: {app.kubernetes.io/name: centrifugo, app.kubernetes.io/instance: centrifugo}
    spec:
      containers:
      - name: centrifugo
        image: registry.example/centrifugo:v5.4.0
        ports:
        - {name: http, containerPort: 8000}
---
apiVersion: v1
kind: Service
metadata: {name: centrifugo}
spec:
  type: NodePort
  selector: {app.kubernetes.io/name: centrifugo, app.kubernetes.io/instance: centrifugo}
  ports:
  - {name: http, port: 8000, targetPort: http, nodePort: 30080}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: centrifugo
  annotations: {nginx.ingress.kubernetes.io/proxy-read-timeout: '3600'}
spec:
  ingressClassName: nginx
  rules:
  - host: app.example.com
    http:
      paths:
      - path: /connection
        pathType: Prefix
        backend:
          service:
            name: centrifugo
            port: {number: 8000}
