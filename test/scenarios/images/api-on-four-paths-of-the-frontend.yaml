scenario: an API on four paths of its frontend's host is promoted, and the report names the migration left on the old image
source: Flagsmith/flagsmith-charts, charts/flagsmith/templates/deployment-api.yaml
with:
  image: ghcr.io/acme/web:2
  deployment: web-api
ends: promoted completed
rules: [helm-managed, image-container-left-behind, router-end-of-life]
shows: [migrate-db]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web-api
  labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: api, app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  replicas: 2
  selector:
    matchLabels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: api}
  template:
    metadata:
      labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: api}
      annotations: {checksum/config: ab12cd34ab12cd34ab12cd34ab12cd34ab12cd34ab12cd34ab12cd34ab12cd34}
    spec:
      containers:
      - name: api
        image: ghcr.io/acme/web:1
        ports:
        - {containerPort: 8000}
      initContainers:
      - name: migrate-db
        image: ghcr.io/acme/web:1
        args: [migrate]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: frontend, app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  replicas: 1
  selector:
    matchLabels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: frontend}
  template:
    metadata:
      labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: frontend}
    spec:
      containers:
      - name: frontend
        image: ghcr.io/acme/web-frontend:1
        ports:
        - {name: http, containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: web-api}
spec:
  selector: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: api}
  ports:
  - {name: http, port: 8000, targetPort: 8000}
  - {name: prom, port: 9100, targetPort: 9100}
---
apiVersion: v1
kind: Service
metadata: {name: web-frontend}
spec:
  selector: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: frontend}
  ports:
  - {name: http, port: 8080, targetPort: 8080}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: web-sse}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web-sse}
  minReplicas: 1
  maxReplicas: 5
  metrics:
  - type: Resource
    resource:
      name: cpu
      target: {type: Utilization, averageUtilization: 70}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: web-api}
spec:
  ingressClassName: nginx
  rules:
  - host: shop.example
    http:
      paths:
      - path: /api/
        pathType: Prefix
        backend:
          service:
            name: web-api
            port: {number: 8000}
      - path: /health/
        pathType: Prefix
        backend:
          service:
            name: web-api
            port: {number: 8000}
      - path: /admin/
        pathType: Prefix
        backend:
          service:
            name: web-api
            port: {number: 8000}
      - path: /static/admin/
        pathType: Prefix
        backend:
          service:
            name: web-api
            port: {number: 8000}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: web-frontend}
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
            name: web-frontend
            port: {number: 8080}
