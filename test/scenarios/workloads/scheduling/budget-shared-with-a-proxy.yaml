scenario: an app whose PodDisruptionBudget also covers the chart's nginx is promoted
source: https://github.com/jfrog/charts/issues/613
base: [deployment, service]
users: httproute/web
ends: promoted completed
---
kind: Deployment
spec:
  selector: { matchLabels: { app: store, release: shop, component: web } }
  template:
    metadata: { labels: { app: store, release: shop, component: web } }
    spec:
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
kind: Service
spec:
  selector: { app: store, release: shop, component: web }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: proxy }
spec:
  replicas: 1
  selector: { matchLabels: { app: store, release: shop, component: nginx } }
  template:
    metadata: { labels: { app: store, release: shop, component: nginx } }
    spec:
      containers:
        - name: app
          image: nginx:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: proxy }
spec:
  selector: { app: store, release: shop, component: nginx }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules:
    - backendRefs: [{ name: web, port: 80 }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: store }
spec:
  minAvailable: 1
  selector: { matchLabels: { app: store, release: shop } }
