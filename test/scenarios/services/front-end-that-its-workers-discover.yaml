scenario: a frontend that workers discover by a headless Service gets a warning that this Service excludes the canary
source: grafana/helm-charts, charts/tempo-distributed/templates/query-frontend/service-query-frontend-discovery.yaml
with:
  image: ghcr.io/acme/web:2
  deployment: web
users: ingress/web
ends: promoted completed
rules: [bypass-service, helm-managed, image-worker-left-behind, router-end-of-life]
shows:
  - web-discovery
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  labels: { app.kubernetes.io/managed-by: Helm }
  annotations: { meta.helm.sh/release-name: traces, meta.helm.sh/release-namespace: shop }
spec:
  replicas: 1
  minReadySeconds: 10
  strategy: { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } }
  selector:
    matchLabels:
      app.kubernetes.io/name: traces
      app.kubernetes.io/instance: traces
      app.kubernetes.io/component: query-frontend
  template:
    metadata:
      labels:
        app.kubernetes.io/name: traces
        app.kubernetes.io/instance: traces
        app.kubernetes.io/component: query-frontend
    spec:
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http-metrics, containerPort: 3200 }, { name: grpc, containerPort: 9095 }]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: querier
  labels: { app.kubernetes.io/managed-by: Helm }
  annotations: { meta.helm.sh/release-name: traces, meta.helm.sh/release-namespace: shop }
spec:
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: traces
      app.kubernetes.io/instance: traces
      app.kubernetes.io/component: querier
  template:
    metadata:
      labels:
        app.kubernetes.io/name: traces
        app.kubernetes.io/instance: traces
        app.kubernetes.io/component: querier
    spec:
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http-metrics, containerPort: 3200 }, { name: grpc, containerPort: 9095 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector:
    app.kubernetes.io/name: traces
    app.kubernetes.io/instance: traces
    app.kubernetes.io/component: query-frontend
  ports:
    - { name: http-metrics, port: 3200, targetPort: http-metrics }
    - { name: grpc, port: 9095, targetPort: grpc }
---
apiVersion: v1
kind: Service
metadata: { name: web-discovery }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: traces
    app.kubernetes.io/instance: traces
    app.kubernetes.io/component: query-frontend
  ports:
    - { name: http, port: 3200, targetPort: http-metrics }
    - { name: grpc, port: 9095, targetPort: grpc }
    - { name: grpclb, port: 9096, targetPort: grpc }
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
          - path: /api
            pathType: Prefix
            backend: { service: { name: web, port: { number: 3200 } } }
