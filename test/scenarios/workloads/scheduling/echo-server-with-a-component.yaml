scenario: a small chart with a component label in its selector and a PodDisruptionBudget is promoted
source: cowboysysop/charts, charts/whoami
base: [auto-metrics]
with:
  image: docker.io/acme/echo:v1.11.0
  deployment: web
  route: nginx/web
users: ingress/web
ends: promoted completed
rules: [helm-managed, preset-auto-selected, router-end-of-life]
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: web}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, helm.sh/chart: web-1.4.0, app.kubernetes.io/version: 1.0.0,
    app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  replicas: 2
  revisionHistoryLimit: 10
  selector:
    matchLabels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: echo}
  template:
    metadata:
      labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: echo, helm.sh/chart: web-1.4.0,
        app.kubernetes.io/version: 1.0.0, app.kubernetes.io/managed-by: Helm}
    spec:
      containers:
      - name: echo
        image: docker.io/acme/echo:v1.10.0
        ports:
        - {name: http, containerPort: 80}
        readinessProbe:
          httpGet: {path: /ready, port: 80}
          initialDelaySeconds: 0
      serviceAccountName: web
      enableServiceLinks: true
---
apiVersion: v1
kind: Service
metadata:
  name: web
  labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, helm.sh/chart: web-1.4.0, app.kubernetes.io/version: 1.0.0,
    app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  type: ClusterIP
  sessionAffinity: None
  selector: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: echo}
  ports:
  - {name: http, port: 80, targetPort: http}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: web}
spec:
  minAvailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: echo}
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
            port: {number: 80}
