scenario: a chart rendered with Helm's placeholder `release-name` is rejected instead of creating a second Deployment
source: https://github.com/external-secrets/kubernetes-external-secrets/issues/572
base: [auto-metrics]
with:
  manifest: rendered.yaml
  namespace: shop
  route: httproute/shop-web
files:
  rendered.yaml: |
    ---
    # Source: web/templates/service.yaml
    apiVersion: v1
    kind: Service
    metadata:
      name: release-name-web
    spec:
      selector:
        app.kubernetes.io/name: web
        app.kubernetes.io/instance: release-name
      ports:
      - name: http
        port: 80
        targetPort: http
    ---
    # Source: web/templates/deployment.yaml
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: release-name-web
    spec:
      replicas: 2
      selector:
        matchLabels:
          app.kubernetes.io/name: web
          app.kubernetes.io/instance: release-name
      template:
        metadata:
          labels:
            app.kubernetes.io/name: web
            app.kubernetes.io/instance: release-name
        spec:
          containers:
          - name: web
            image: registry.example/web:2
            ports:
            - name: http
              containerPort: 8080
users: httproute/shop-web
ends: rejected invalid-config
rules: [helm-release-name, manifest-unreleased-objects]
shows: [release-name-web]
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
