scenario: a reference to a generated ConfigMap without its hash is rejected, and the error suggests the existing name
source: https://github.com/kubernetes-sigs/kustomize/issues/2609
base: [auto-metrics]
with:
  manifest: rendered.yaml
  deployment: shop-web
  namespace: shop
files:
  rendered.yaml: |
    apiVersion: v1
    kind: ConfigMap
    metadata:
      name: database-8g5tk2m7fc
    data:
      DB_NAME: orders
    ---
    apiVersion: v1
    kind: Service
    metadata:
      name: shop-web
    spec:
      selector:
        app.kubernetes.io/name: web
        app.kubernetes.io/instance: shop
      ports:
      - name: http
        port: 80
        targetPort: http
    ---
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: shop-web
    spec:
      replicas: 2
      selector:
        matchLabels:
          app.kubernetes.io/name: web
          app.kubernetes.io/instance: shop
      template:
        metadata:
          labels:
            app.kubernetes.io/name: web
            app.kubernetes.io/instance: shop
        spec:
          containers:
          - name: web
            image: registry.example/web:2
            ports:
            - name: http
              containerPort: 8080
            envFrom:
            - configMapRef:
                name: database
users: httproute/shop-web
ends: rejected invalid-config
rules: [reference-missing, preset-auto-selected]
shows: [database-8g5tk2m7fc]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: database-8g5tk2m7fc}
data: {DB_NAME: orders}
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
