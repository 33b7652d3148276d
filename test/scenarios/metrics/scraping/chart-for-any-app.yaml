scenario: an app from a generic chart, with no declared ports and a monitor that selects by version, is promoted
source: stakater/application, application/templates/deployment.yaml
base: [auto-metrics]
with:
  image: ghcr.io/acme/web:2
  deployment: web
users: ingress/web
ends: promoted completed
rules: [helm-managed, preset-auto-selected, router-end-of-life]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  labels: {app.kubernetes.io/name: web, application.stakater.com/workload-class: serving, app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop, reloader.stakater.com/auto: 'true'}
spec:
  replicas: 2
  revisionHistoryLimit: 2
  strategy: {type: RollingUpdate}
  selector:
    matchLabels: {app.kubernetes.io/name: web, application.stakater.com/workload-class: serving}
  template:
    metadata:
      labels: {app.kubernetes.io/name: web, application.stakater.com/workload-class: serving, app.kubernetes.io/instance: shop,
        helm.sh/chart: web-1.4.0, app.kubernetes.io/version: v1, app.kubernetes.io/managed-by: Helm}
    spec:
      containers:
      - {name: web, image: 'ghcr.io/acme/web:1'}
---
apiVersion: v1
kind: Service
metadata:
  name: web
  labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, helm.sh/chart: web-1.4.0, app.kubernetes.io/version: v1,
    app.kubernetes.io/managed-by: Helm}
spec:
  selector: {app.kubernetes.io/name: web, application.stakater.com/workload-class: serving}
  ports:
  - {name: http, port: 8080, targetPort: 8080}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: web}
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
            port: {name: http}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: web}
spec:
  minAvailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: web, application.stakater.com/workload-class: serving}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {name: web}
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, helm.sh/chart: web-1.4.0, app.kubernetes.io/version: v1,
      app.kubernetes.io/managed-by: Helm}
  endpoints:
  - {port: http}
