scenario: an image that matches two containers and the Recreate strategy are both reported as errors in one run
source: nextcloud/helm, charts/nextcloud
with:
  image: docker.io/library/cloud:34.0.2-fpm
  deployment: web
  route: nginx/web
ends: rejected invalid-config
rules: [image-container-ambiguous, strategy-recreate, helm-managed, router-end-of-life]
shows: ["cloud=docker.io/library/cloud:34.0.2-fpm", "cloud-cron=docker.io/library/cloud:34.0.2-fpm", Recreate]
hides: ["cloud-nginx="]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: web}
data: {MODE: live}
---
apiVersion: v1
kind: Secret
metadata: {name: web}
stringData: {key: made-up-4410}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: web-data}
spec:
  accessModes: [ReadWriteMany]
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
    matchLabels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: app}
  template:
    metadata:
      labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: app}
      annotations: {checksum/config: 4f2a9c1d}
    spec:
      containers:
      - name: cloud
        image: docker.io/library/cloud:34.0.1-fpm
        env:
        - name: TOKEN
          valueFrom:
            secretKeyRef: {name: web, key: key}
      - name: cloud-nginx
        image: library/nginx:alpine
        ports:
        - {name: http, containerPort: 80}
        readinessProbe:
          httpGet: {path: /ready, port: 80}
          initialDelaySeconds: 10
      - name: cloud-cron
        image: docker.io/library/cloud:34.0.1-fpm
        command: [/cron.sh]
        env:
        - name: TOKEN
          valueFrom:
            secretKeyRef: {name: web, key: key}
      volumes:
      - name: web-data
        persistentVolumeClaim: {claimName: web-data}
      - name: config
        configMap: {name: web}
---
apiVersion: v1
kind: Service
metadata:
  name: web
  labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, helm.sh/chart: web-1.4.0, app.kubernetes.io/version: 1.0.0,
    app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  selector: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: app}
  ports:
  - {name: http, port: 8080, targetPort: 80}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web-metrics
  labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, helm.sh/chart: web-1.4.0, app.kubernetes.io/version: 1.0.0,
    app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  replicas: 1
  selector:
    matchLabels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: metrics}
  template:
    metadata:
      labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: metrics}
    spec:
      containers:
      - name: exporter
        image: acme/exporter:0.9
        ports:
        - {name: metrics, containerPort: 9205}
---
apiVersion: v1
kind: Service
metadata:
  name: web-metrics
  labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, helm.sh/chart: web-1.4.0, app.kubernetes.io/version: 1.0.0,
    app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  selector: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: metrics}
  ports:
  - {name: http, port: 9100, targetPort: metrics}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: web
  labels: {app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}
  minReplicas: 2
  maxReplicas: 10
  metrics:
  - type: Resource
    resource:
      name: cpu
      target: {type: Utilization, averageUtilization: 75}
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
            port: {number: 8080}
