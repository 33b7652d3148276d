scenario: a chart that uses the Recreate strategy for every component is rejected, and the error suggests RollingUpdate
source: 8gears/n8n-helm-chart, charts/n8n
with:
  image: ghcr.io/acme/web:2
  deployment: web
  route: nginx/web
ends: rejected unsafe-strategy
rules: [strategy-recreate, helm-managed, image-worker-left-behind, router-end-of-life]
shows: [RollingUpdate, "503"]
hides: ["allow: Recreate"]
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
  labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, helm.sh/chart: web-1.4.0, app.kubernetes.io/version: 1.0.0,
    app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  replicas: 2
  strategy: {type: Recreate}
  selector:
    matchLabels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/type: master}
  template:
    metadata:
      labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/type: master}
      annotations: {checksum/config: 4f2a9c1d}
    spec:
      containers:
      - name: master
        image: ghcr.io/acme/web:1
        ports:
        - {name: http, containerPort: 5678}
        readinessProbe:
          httpGet: {path: /ready, port: 5678}
          initialDelaySeconds: 0
        envFrom:
        - configMapRef: {name: web}
      serviceAccountName: web
      volumes:
      - name: data
        emptyDir: {}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web-webhook
  labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, helm.sh/chart: web-1.4.0, app.kubernetes.io/version: 1.0.0,
    app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  replicas: 2
  strategy: {type: Recreate}
  selector:
    matchLabels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/type: webhook}
  template:
    metadata:
      labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/type: webhook}
      annotations: {checksum/config: 4f2a9c1d}
    spec:
      containers:
      - name: webhook
        image: ghcr.io/acme/web:1
        ports:
        - {name: http, containerPort: 5678}
        readinessProbe:
          httpGet: {path: /ready, port: 5678}
          initialDelaySeconds: 0
        envFrom:
        - configMapRef: {name: web}
      serviceAccountName: web
      volumes:
      - name: data
        emptyDir: {}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web-worker
  labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, helm.sh/chart: web-1.4.0, app.kubernetes.io/version: 1.0.0,
    app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/type: worker}
  template:
    metadata:
      labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/type: worker}
      annotations: {checksum/config: 4f2a9c1d}
    spec:
      containers:
      - name: worker
        image: ghcr.io/acme/web:1
        ports:
        - {name: http, containerPort: 5678}
        readinessProbe:
          httpGet: {path: /ready, port: 5678}
          initialDelaySeconds: 0
        envFrom:
        - configMapRef: {name: web}
      serviceAccountName: web
      volumes:
      - name: data
        emptyDir: {}
---
apiVersion: v1
kind: Service
metadata:
  name: web
  labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, helm.sh/chart: web-1.4.0, app.kubernetes.io/version: 1.0.0,
    app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  selector: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/type: master}
  ports:
  - {name: http, port: 80, targetPort: http}
---
apiVersion: v1
kind: Service
metadata:
  name: web-webhook
  labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, helm.sh/chart: web-1.4.0, app.kubernetes.io/version: 1.0.0,
    app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  selector: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/type: webhook}
  ports:
  - {name: http, port: 80, targetPort: http}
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
            port: {number: 80}
      - path: /webhook/
        pathType: Prefix
        backend:
          service:
            name: web-webhook
            port: {number: 80}
      - path: /webhook-test/
        pathType: Prefix
        backend:
          service:
            name: web
            port: {number: 80}
