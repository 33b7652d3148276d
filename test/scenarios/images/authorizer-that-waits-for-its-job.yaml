scenario: a server with four ports, a gRPC probe and an init container with a different image is promoted
source: openfga/helm-charts, charts/openfga
base: [auto-metrics]
with:
  image: ghcr.io/acme/web:2
  deployment: web
  route: nginx/web
users: ingress/web
ends: promoted completed
rules: [helm-managed, preset-auto-selected, router-end-of-life]
hides: ["wait="]
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: web}
---
apiVersion: v1
kind: Secret
metadata: {name: web}
stringData: {key: made-up-4410}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, helm.sh/chart: web-1.4.0, app.kubernetes.io/version: 1.0.0,
    app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  replicas: 3
  selector:
    matchLabels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop}
  template:
    metadata:
      labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, helm.sh/chart: web-1.4.0, app.kubernetes.io/version: 1.0.0,
        app.kubernetes.io/managed-by: Helm}
      annotations: {prometheus.io/scrape: 'true', prometheus.io/port: '2112', prometheus.io/path: /metrics}
    spec:
      containers:
      - name: server
        image: ghcr.io/acme/web:1
        ports:
        - {name: http, containerPort: 8080}
        - {name: grpc, containerPort: 8081}
        - {name: playground, containerPort: 3000}
        - {name: metrics, containerPort: 2112}
        args: [run]
        env:
        - name: TOKEN
          valueFrom:
            secretKeyRef: {name: web, key: key}
        readinessProbe:
          grpc: {port: 8081}
          initialDelaySeconds: 5
      serviceAccountName: web
      initContainers:
      - name: wait
        image: acme/wait-for:v2.0
        args: [job-wr, web-migrate]
---
apiVersion: v1
kind: Service
metadata:
  name: web
  labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, helm.sh/chart: web-1.4.0, app.kubernetes.io/version: 1.0.0,
    app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  selector: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop}
  ports:
  - {name: grpc, port: 8081, targetPort: grpc}
  - {name: http, port: 8080, targetPort: http}
  - {name: playground, port: 3000, targetPort: playground}
  - {name: metrics, port: 2112, targetPort: metrics}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  labels: {app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  ingressClassName: nginx
  rules:
  - host: shop.example
    http:
      paths:
      - path: /
        pathType: ImplementationSpecific
        backend:
          service:
            name: web
            port: {number: 8080}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {name: web}
spec:
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop}
  namespaceSelector:
    matchNames: [shop]
  endpoints:
  - {port: metrics, honorLabels: true}
