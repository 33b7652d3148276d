scenario: an app whose Service selects by one more label than its Deployment is released
source: pmint93/helm-charts, charts/metabase/templates/deployment.yaml
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
users: ingress/web
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  labels: {app: web, app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  replicas: 2
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web, release: shop}
      annotations: {checksum/config: ab12cd34ab12cd34ab12cd34ab12cd34ab12cd34ab12cd34ab12cd34ab12cd34}
    spec:
      containers:
      - name: web
        image: ghcr.io/acme/web:1
        ports:
        - {containerPort: 3000}
        - {name: metrics, containerPort: 9191}
        readinessProbe:
          httpGet: {path: /ready, port: 8080}
          initialDelaySeconds: 5
---
apiVersion: v1
kind: Service
metadata:
  name: web
  labels: {app: web, release: shop}
spec:
  selector: {app: web, release: shop}
  ports:
  - {name: web, port: 80, targetPort: 3000}
  - {name: metrics, port: 9191, targetPort: 9191}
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
        pathType: Prefix
        backend:
          service:
            name: web
            port: {number: 80}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: web}
spec:
  minAvailable: 1
  selector:
    matchLabels: {app: web}
