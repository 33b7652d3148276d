scenario: a chart with the Recreate strategy and a ReadWriteOnce volume is rejected with both errors
source: verdaccio/charts, charts/verdaccio
with:
  image: ghcr.io/acme/web:2
  deployment: web
  route: nginx/web
ends: rejected unsafe-strategy
rules: [pvc-read-write-once, strategy-recreate, helm-managed, router-end-of-life]
shows: [Recreate, ReadWriteOnce, PersistentVolumeClaim/web]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: web}
data: {MODE: live}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: web}
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 8Gi}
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
  strategy: {type: Recreate}
  selector:
    matchLabels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop}
  template:
    metadata:
      labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, helm.sh/chart: web-1.4.0, app.kubernetes.io/version: 1.0.0,
        app.kubernetes.io/managed-by: Helm, app: web}
      annotations: {checksum/config: 4f2a9c1d}
    spec:
      containers:
      - name: proxy
        image: ghcr.io/acme/web:1
        ports:
        - {name: http, containerPort: 4873}
        readinessProbe:
          httpGet: {path: /ready, port: 4873}
          initialDelaySeconds: 0
      volumes:
      - name: config
        configMap: {name: web}
      - name: web
        persistentVolumeClaim: {claimName: web}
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
  - {name: http, port: 4873, targetPort: http}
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
        pathType: Prefix
        backend:
          service:
            name: web
            port: {number: 4873}
