scenario: an app whose Service targets the port of a proxy sidecar is promoted
source: prometheus-community/helm-charts, charts/prom-label-proxy/templates/deployment.yaml
with:
  image: ghcr.io/acme/web:2
  deployment: web
ends: promoted completed
rules: [helm-managed, router-end-of-life]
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
      labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop}
    spec:
      containers:
      - name: web
        image: ghcr.io/acme/web:1
        ports:
        - {name: http, containerPort: 8080}
      - name: guard
        image: quay.io/acme/guard:4
        ports:
        - {name: guard, containerPort: 8100}
        - {name: guard-healthz, containerPort: 8888}
---
apiVersion: v1
kind: Service
metadata:
  name: web
  labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, helm.sh/chart: web-1.4.0, app.kubernetes.io/version: v1,
    app.kubernetes.io/managed-by: Helm}
spec:
  selector: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop}
  ports:
  - {name: http, port: 8080, targetPort: guard}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  annotations: {nginx.ingress.kubernetes.io/backend-protocol: HTTPS}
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
