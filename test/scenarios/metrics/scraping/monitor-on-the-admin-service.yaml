scenario: when only the admin Service is scraped, the canary gets copies of it and its ServiceMonitor, and is promoted
source: ory/k8s, helm/charts/hydra/templates/service-admin.yaml
base: [auto-metrics]
with:
  image: ghcr.io/acme/web:2
  deployment: web
  route: nginx/web-public
users: ingress/web-public
ends: promoted completed
rules: [bypass-ingress, bypass-service, helm-managed, pdb-blocks-eviction, preset-auto-selected, router-end-of-life]
shows: [Service shop/web-admin-canary, ServiceMonitor shop/web-web-admin-canary, Ingress web-admin]
hides: [through Service web-admin]
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: web}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: web}
data: {MODE: live}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  replicas: 2
  selector:
    matchLabels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop}
  template:
    metadata:
      labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, helm.sh/chart: web-1.4.0, app.kubernetes.io/version: v1,
        app.kubernetes.io/managed-by: Helm}
      annotations: {checksum/config: ab12cd34ab12cd34ab12cd34ab12cd34ab12cd34ab12cd34ab12cd34ab12cd34}
    spec:
      containers:
      - name: web
        image: ghcr.io/acme/web:1
        ports:
        - {name: http-public, containerPort: 4444}
        - {name: http-admin, containerPort: 4445}
      volumes:
      - name: config
        configMap: {name: web}
      serviceAccountName: web
      terminationGracePeriodSeconds: 60
---
apiVersion: v1
kind: Service
metadata:
  name: web-admin
  labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, helm.sh/chart: web-1.4.0, app.kubernetes.io/version: v1,
    app.kubernetes.io/managed-by: Helm, app.kubernetes.io/component: admin}
spec:
  selector: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop}
  ports:
  - {name: http, port: 4445, targetPort: http-admin}
---
apiVersion: v1
kind: Service
metadata:
  name: web-public
  labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, helm.sh/chart: web-1.4.0, app.kubernetes.io/version: v1,
    app.kubernetes.io/managed-by: Helm}
spec:
  selector: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop}
  ports:
  - {name: http, port: 4444, targetPort: http-public}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: web-admin}
spec:
  ingressClassName: nginx
  rules:
  - host: admin.example
    http:
      paths:
      - path: /
        pathType: ImplementationSpecific
        backend:
          service:
            name: web-admin
            port: {name: http}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: web-public}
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
            name: web-public
            port: {name: http}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: web}
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {name: web}
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: admin}
  endpoints:
  - {port: http}
