scenario: a bad version of an analytics app is rolled back when its Ingress also has a path for a WebSocket server
source: https://github.com/apache/superset/issues/28445
base: [auto-metrics]
with:
  image: registry.example/charts:4.0.1-bad50
  deployment: bi
users: ingress/web
ends: rolled-back metric-failed
rules: [helm-managed, image-worker-left-behind, preset-auto-selected, router-end-of-life]
hides:
- wait-for-db=
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: bi
  labels: {app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: prod, meta.helm.sh/release-namespace: shop}
spec:
  replicas: 1
  selector:
    matchLabels: {app: bi, release: prod}
  template:
    metadata:
      labels: {app: bi, release: prod}
    spec:
      initContainers:
      - {name: wait-for-db, image: 'registry.example/charts:dockerize'}
      containers:
      - name: bi
        image: registry.example/charts:4.0.0
        ports:
        - {name: http, containerPort: 8080}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: bi-worker
  labels: {app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: prod, meta.helm.sh/release-namespace: shop}
spec:
  replicas: 1
  selector:
    matchLabels: {app: bi-worker, release: prod}
  template:
    metadata:
      labels: {app: bi-worker, release: prod}
    spec:
      containers:
      - {name: bi, image: 'registry.example/charts:4.0.0'}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: bi-ws
  labels: {app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: prod, meta.helm.sh/release-namespace: shop}
spec:
  replicas: 1
  selector:
    matchLabels: {app: bi-ws, release: prod}
  template:
    metadata:
      labels: {app: bi-ws, release: prod}
    spec:
      containers:
      - name: ws
        image: registry.example/sockets:latest
        ports:
        - {name: http, containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: bi}
spec:
  selector: {app: bi, release: prod}
  ports:
  - {name: http, port: 8088, targetPort: http}
---
apiVersion: v1
kind: Service
metadata: {name: bi-ws}
spec:
  selector: {app: bi-ws, release: prod}
  ports:
  - {name: ws, port: 8080, targetPort: http}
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
        pathType: ImplementationSpecific
        backend:
          service:
            name: bi
            port: {name: http}
      - path: /ws
        pathType: Prefix
        backend:
          service:
            name: bi-ws
            port: {name: ws}
