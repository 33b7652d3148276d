scenario: a chart whose Services select all of its pods and separate them only by named ports is promoted
source: https://github.com/mastodon/mastodon/issues/19703
with:
  image: registry.example/web:2
  deployment: web
  service: web
ends: promoted completed
rules: [helm-managed, image-worker-left-behind, router-end-of-life]
shows: [deployment/jobs]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  labels: {app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: prod, meta.helm.sh/release-namespace: shop}
spec:
  replicas: 1
  selector:
    matchLabels: {app.kubernetes.io/name: social, app.kubernetes.io/instance: prod}
  template:
    metadata:
      labels: {app.kubernetes.io/name: social, app.kubernetes.io/instance: prod, component: rails}
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {name: http, containerPort: 8080}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: jobs
  labels: {app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: prod, meta.helm.sh/release-namespace: shop}
spec:
  replicas: 1
  selector:
    matchLabels: {app.kubernetes.io/name: social, app.kubernetes.io/instance: prod}
  template:
    metadata:
      labels: {app.kubernetes.io/name: social, app.kubernetes.io/instance: prod, component: rails}
    spec:
      containers:
      - {name: web, image: 'registry.example/web:1'}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: stream
  labels: {app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: prod, meta.helm.sh/release-namespace: shop}
spec:
  replicas: 1
  selector:
    matchLabels: {app.kubernetes.io/name: social, app.kubernetes.io/instance: prod}
  template:
    metadata:
      labels: {app.kubernetes.io/name: social, app.kubernetes.io/instance: prod}
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {name: stream, containerPort: 4000}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app.kubernetes.io/name: social, app.kubernetes.io/instance: prod}
  ports:
  - {name: http, port: 80, targetPort: http}
---
apiVersion: v1
kind: Service
metadata: {name: stream}
spec:
  selector: {app.kubernetes.io/name: social, app.kubernetes.io/instance: prod}
  ports:
  - {name: stream, port: 4000, targetPort: stream}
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
      - path: /api/stream
        pathType: Prefix
        backend:
          service:
            name: stream
            port: {number: 4000}
