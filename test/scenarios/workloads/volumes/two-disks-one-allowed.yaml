scenario: when `allow` lists only one of two ReadWriteOnce claims, the release is rejected and the error names the other
source: mastodon/chart, templates/deployment-web.yaml
base: [auto-metrics]
with:
  image: registry.example/web:2
  deployment: shop-web
  namespace: shop
  allow: PersistentVolumeClaim/shop-assets
users: ingress/shop-web
ends: rejected unsafe-strategy
rules: [pvc-read-write-once, helm-managed, preset-auto-selected, router-end-of-life]
shows: [shop-system]
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: shop-assets}
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 10Gi}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: shop-system}
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 10Gi}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop-web
  labels: {app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  replicas: 1
  selector:
    matchLabels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: web, app.kubernetes.io/part-of: rails}
  template:
    metadata:
      labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: web, app.kubernetes.io/part-of: rails}
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {name: http, containerPort: 8080}
        volumeMounts:
        - {name: assets, mountPath: /app/assets}
        - {name: system, mountPath: /app/system}
      volumes:
      - name: assets
        persistentVolumeClaim: {claimName: shop-assets}
      - name: system
        persistentVolumeClaim: {claimName: shop-system}
---
apiVersion: v1
kind: Service
metadata: {name: shop-web}
spec:
  selector: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: web}
  ports:
  - {name: http, port: 80, targetPort: http}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: shop-web}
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
            name: shop-web
            port: {number: 80}
