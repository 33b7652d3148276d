scenario: the patch of an overlay, which only has a name and a number of pods, is refused as no whole Deployment
source: kubernetes-sigs/kustomize, examples/helloWorld/README.md
with:
  manifest: rendered.yaml
  deployment: shop-web
  namespace: shop
  metrics: |
    - preset: auto
  image: registry.example/web:2
files:
  rendered.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: shop-web
    spec:
      replicas: 6
users: httproute/shop-web
ends: rejected invalid-config
shows:
- rendered.yaml
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: shop-web}
spec:
  replicas: 2
  selector:
    matchLabels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop}
  template:
    metadata:
      labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop}
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {name: http, containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: shop-web}
spec:
  selector: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop}
  ports:
  - {name: http, port: 80, targetPort: http}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: shop-web}
spec:
  parentRefs:
  - {name: web}
  rules:
  - backendRefs:
    - {name: shop-web, port: 80}
