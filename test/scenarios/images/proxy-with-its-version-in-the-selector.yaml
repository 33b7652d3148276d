scenario: "a digest-pinned proxy behind a LoadBalancer, with a 5-minute grace period, is promoted with `route: replicas`"
source: 181192/custom-error-pages, k8s/base/deployment.yaml
with:
  image: ghcr.io/acme/web:v2@sha256:2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b
  deployment: web
  route: replicas
ends: promoted completed
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: web}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/version: 0.43.0, app.kubernetes.io/component: controller}
spec:
  replicas: 2
  selector:
    matchLabels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/version: 0.43.0, app.kubernetes.io/component: controller}
  template:
    metadata:
      labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/version: 0.43.0, app.kubernetes.io/component: controller}
    spec:
      containers:
      - name: web
        image: ghcr.io/acme/web:v1@sha256:1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a
        ports:
        - {name: http, containerPort: 80}
        - {name: https, containerPort: 443}
        - {name: metrics, containerPort: 10254}
        lifecycle:
          preStop:
            exec:
              command: [/wait]
        readinessProbe:
          httpGet: {path: /ready, port: 8080}
          initialDelaySeconds: 10
      serviceAccountName: web
      terminationGracePeriodSeconds: 300
      nodeSelector: {kubernetes.io/os: linux}
---
apiVersion: v1
kind: Service
metadata:
  name: web
  labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/version: 0.43.0, app.kubernetes.io/component: controller}
spec:
  type: LoadBalancer
  selector: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/version: 0.43.0, app.kubernetes.io/component: controller}
  ports:
  - {name: http, port: 80, targetPort: http}
  - {name: https, port: 443, targetPort: https}
---
apiVersion: v1
kind: Service
metadata:
  name: web-metrics
  labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/version: 0.43.0, app.kubernetes.io/component: controller}
spec:
  selector: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/version: 0.43.0, app.kubernetes.io/component: controller}
  ports:
  - {name: metrics, port: 9913, targetPort: metrics}
