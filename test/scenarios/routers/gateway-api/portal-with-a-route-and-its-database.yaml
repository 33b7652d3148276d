scenario: a bad version of a single-pod portal, whose chart also has an HTTPRoute and a database, is rolled back
source: https://github.com/backstage/charts/pull/308
base: [auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
users: httproute/web
ends: rolled-back metric-failed
rules: [helm-managed, preset-auto-selected]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  labels: { app.kubernetes.io/managed-by: Helm }
  annotations: { meta.helm.sh/release-name: web, meta.helm.sh/release-namespace: shop }
spec:
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: web
      app.kubernetes.io/instance: shop
      app.kubernetes.io/component: portal
  template:
    metadata:
      labels:
        app.kubernetes.io/name: web
        app.kubernetes.io/instance: shop
        app.kubernetes.io/component: portal
    spec:
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports: [ { name: backend, containerPort: 7007 } ]
          command: [ node, packages/backend ]
          env:
            - { name: PORT, value: "7007" }
            - { name: PGPASSWORD, valueFrom: { secretKeyRef: { name: db, key: password } } }
---
apiVersion: v1
kind: Secret
metadata: { name: db }
stringData: { password: made-up }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  sessionAffinity: None
  selector:
    app.kubernetes.io/name: web
    app.kubernetes.io/instance: shop
    app.kubernetes.io/component: portal
  ports: [ { name: http-backend, port: 7007, targetPort: backend } ]
---
apiVersion: v1
kind: Service
metadata: { name: db }
spec:
  selector:
    app.kubernetes.io/name: postgresql
    app.kubernetes.io/instance: shop
    app.kubernetes.io/component: primary
  ports: [ { name: tcp-postgresql, port: 5432 } ]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: web
  labels: { app.kubernetes.io/managed-by: Helm }
  annotations: { meta.helm.sh/release-name: web, meta.helm.sh/release-namespace: shop }
spec:
  parentRefs: [ { group: gateway.networking.k8s.io, kind: Gateway, name: web } ]
  rules:
    - matches: [ { path: { type: PathPrefix, value: / } } ]
      backendRefs: [ { name: web, port: 7007, group: "", kind: Service, weight: 1 } ]
