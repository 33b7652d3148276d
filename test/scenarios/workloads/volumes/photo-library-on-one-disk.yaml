scenario: a single-pod photo server with RollingUpdate and a ReadWriteOnce volume is rejected
source: https://github.com/immich-app/immich-charts/issues/282
with:
  image: ghcr.io/acme/web:2
  deployment: web
ends: rejected unsafe-strategy
rules: [pvc-read-write-once, helm-managed]
shows: [ReadWriteOnce, library]
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: library }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  labels: { app.kubernetes.io/managed-by: Helm }
  annotations: { meta.helm.sh/release-name: photos, meta.helm.sh/release-namespace: shop }
spec:
  replicas: 1
  revisionHistoryLimit: 3
  strategy: { type: RollingUpdate }
  selector:
    matchLabels:
      app.kubernetes.io/name: photos
      app.kubernetes.io/instance: photos
      app.kubernetes.io/controller: main
  template:
    metadata:
      labels:
        app.kubernetes.io/name: photos
        app.kubernetes.io/instance: photos
        app.kubernetes.io/controller: main
    spec:
      volumes: [{ name: data, persistentVolumeClaim: { claimName: library } }]
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector:
    app.kubernetes.io/name: photos
    app.kubernetes.io/instance: photos
    app.kubernetes.io/controller: main
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: web, port: 80 }] }] }
