scenario: "a frontend with a headless Service that publishes unready pods is promoted with `route: replicas`"
source: temporalio/helm-charts, charts/temporal/templates/server-service.yaml
with:
  image: temporalio/server:1.28.0
  deployment: temporal-frontend
  route: replicas
users: service/temporal-frontend
ends: promoted completed
rules: [helm-managed]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: temporal-frontend
  labels: { app.kubernetes.io/managed-by: Helm }
  annotations: { meta.helm.sh/release-name: temporal, meta.helm.sh/release-namespace: shop }
spec:
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: temporal
      app.kubernetes.io/instance: temporal
      app.kubernetes.io/component: frontend
  template:
    metadata:
      labels:
        app.kubernetes.io/name: temporal
        app.kubernetes.io/instance: temporal
        app.kubernetes.io/component: frontend
    spec:
      containers:
        - name: temporal-frontend
          image: temporalio/server:1.27.2
          ports:
            - { name: rpc, containerPort: 7233 }
            - { name: http, containerPort: 7243 }
            - { name: metrics, containerPort: 9090 }
---
apiVersion: v1
kind: Service
metadata: { name: temporal-frontend-headless }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: temporal
    app.kubernetes.io/instance: temporal
    app.kubernetes.io/component: frontend
  ports:
    - { name: grpc-rpc, port: 7233, targetPort: rpc }
    - { name: metrics, port: 9090, targetPort: metrics }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: temporal-history
  labels: { app.kubernetes.io/managed-by: Helm }
  annotations: { meta.helm.sh/release-name: temporal, meta.helm.sh/release-namespace: shop }
spec:
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: temporal
      app.kubernetes.io/instance: temporal
      app.kubernetes.io/component: history
  template:
    metadata:
      labels:
        app.kubernetes.io/name: temporal
        app.kubernetes.io/instance: temporal
        app.kubernetes.io/component: history
    spec:
      containers:
        - name: temporal-history
          image: temporalio/server:1.27.2
          ports:
            - { name: rpc, containerPort: 7233 }
            - { name: http, containerPort: 7243 }
            - { name: metrics, containerPort: 9090 }
---
apiVersion: v1
kind: Service
metadata: { name: temporal-history-headless }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: temporal
    app.kubernetes.io/instance: temporal
    app.kubernetes.io/component: history
  ports:
    - { name: grpc-rpc, port: 7233, targetPort: rpc }
    - { name: metrics, port: 9090, targetPort: metrics }
---
apiVersion: v1
kind: Service
metadata: { name: temporal-frontend }
spec:
  selector:
    app.kubernetes.io/name: temporal
    app.kubernetes.io/instance: temporal
    app.kubernetes.io/component: frontend
  ports:
    - { name: grpc-rpc, port: 7233, targetPort: rpc }
    - { name: http, port: 7243, targetPort: http }
