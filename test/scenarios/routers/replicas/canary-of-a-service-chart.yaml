scenario: a chart's `canary-deployment` at zero replicas is scaled up to its share of the pods
source: https://github.com/gruntwork-io/helm-kubernetes-services/pull/54
with:
  image: ghcr.io/acme/web:2
  deployment: web
  route: replicas
  weights: 25, 50
  canary-deployment: web-next
users: service/web
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 3
  selector: { matchLabels: { app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, gruntwork.io/deployment-type: main } }
  template:
    metadata: { labels: { app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, gruntwork.io/deployment-type: main } }
    spec:
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web-next }
spec:
  replicas: 0
  selector: { matchLabels: { app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, gruntwork.io/deployment-type: canary } }
  template:
    metadata: { labels: { app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, gruntwork.io/deployment-type: canary } }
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
  selector: { app.kubernetes.io/name: web, app.kubernetes.io/instance: shop }
  ports: [{ name: http, port: 80, targetPort: http }]
