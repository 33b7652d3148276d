scenario: a budget that selects by a label which only the Deployment has, and no pod
source: https://github.com/bitnami/charts/issues/34544
with:
  image: ghcr.io/acme/web:2
  deployment: web
ends: promoted completed
hides: ['PodDisruptionBudget']
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  labels: { app: web, component: web, part-of: social }
spec:
  replicas: 2
  selector: { matchLabels: { app: web, component: web } }
  template:
    metadata: { labels: { app: web, component: web } }
    spec:
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example
      http:
        paths:
          - { path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: web }
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: web, component: web, part-of: social } }
