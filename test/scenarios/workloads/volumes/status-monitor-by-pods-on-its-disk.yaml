scenario: "a ReadWriteOnce volume is also rejected with `route: replicas`"
source: https://github.com/dirsigler/uptime-kuma-helm/blob/HEAD/charts/uptime-kuma/templates/deployment.yaml
with:
  image: louislam/uptime-kuma:1.23.16
  deployment: uptime-kuma
  route: replicas
ends: rejected unsafe-strategy
rules: [pvc-read-write-once, helm-managed]
shows: [uptime-kuma-pvc, ReadWriteOnce]
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: uptime-kuma-pvc}
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 4Gi}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: uptime-kuma
  labels: {app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: uptime-kuma, meta.helm.sh/release-namespace: shop}
spec:
  replicas: 1
  selector:
    matchLabels: {app.kubernetes.io/name: uptime-kuma, app.kubernetes.io/instance: uptime-kuma}
  template:
    metadata:
      labels: {app.kubernetes.io/name: uptime-kuma, app.kubernetes.io/instance: uptime-kuma}
    spec:
      containers:
      - name: uptime-kuma
        image: louislam/uptime-kuma:1.23.13
        ports:
        - {name: http, containerPort: 3001}
        volumeMounts:
        - {name: storage, mountPath: /app/data}
      volumes:
      - name: storage
        persistentVolumeClaim: {claimName: uptime-kuma-pvc}
---
apiVersion: v1
kind: Service
metadata: {name: uptime-kuma}
spec:
  selector: {app.kubernetes.io/name: uptime-kuma, app.kubernetes.io/instance: uptime-kuma}
  ports:
  - {name: http, port: 3001, targetPort: http}
