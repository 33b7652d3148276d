scenario: "`podLabels` that override a label in the Service's selector are rejected, and the error names the label"
source: https://github.com/distr-sh/distr/pull/2880
base: [auto-metrics]
with:
  manifest: rendered.yaml
  deployment: shop-web
  namespace: shop
files:
  rendered.yaml: |
    ---
    # Source: web/templates/deployment.yaml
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
            app.kubernetes.io/component: backend
        spec:
          containers:
          - name: web
            image: registry.example/web:2
            ports:
            - name: http
              containerPort: 8080
users: httproute/shop-web
ends: rejected unsafe-labels
rules: [template-labels-changed]
shows: [app.kubernetes.io/component]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop-web
  labels: {app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  replicas: 2
  selector:
    matchLabels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop}
  template:
    metadata:
      labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: server}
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
  selector: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: server}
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
