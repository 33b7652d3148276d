scenario: "a Linkerd app behind a Traefik Ingress has no usable route, and the error suggests IngressRoute or `route: replicas`"
source: https://github.com/fluxcd/flagger/issues/826
with:
  image: registry.example/abc-app:2
  deployment: abc-app
  weights: 20, 40, 60, 80, 100
  metrics: |
    - preset: linkerd
users: ingress/abc-app
ends: rejected route-not-found
rules: [route-none-found]
shows: ["route: replicas", IngressRoute]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: abc-app}
spec:
  replicas: 2
  selector:
    matchLabels: {app: abc-app}
  template:
    metadata:
      labels: {app: abc-app}
      annotations: {linkerd.io/inject: enabled}
    spec:
      containers:
      - name: abc-app
        image: registry.example/abc-app:1
        ports:
        - {containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: abc-app}
spec:
  selector: {app: abc-app}
  ports:
  - {name: http, port: 80, targetPort: 8080}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: abc-app
  annotations: {kubernetes.io/ingress.class: traefik}
spec:
  rules:
  - host: app.example.com
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: abc-app
            port: {number: 80}
