scenario: a bad version with a ReadWriteMany volume and an ephemeral volume is rolled back, with no error about volumes
source: https://github.com/fluxcd/flagger/issues/1852
base: [auto-metrics]
with:
  image: registry.example/web:2-bad50
  deployment: web
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
hides:
- ReadWriteOnce
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: uploads}
spec:
  accessModes: [ReadWriteMany]
  resources:
    requests: {storage: 10Gi}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      volumes:
      - name: uploads
        persistentVolumeClaim: {claimName: uploads}
      - name: scratch
        ephemeral:
          volumeClaimTemplate:
            spec:
              accessModes: [ReadWriteOnce]
              resources:
                requests: {storage: 1Gi}
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {name: http, containerPort: 8080}
        volumeMounts:
        - {name: uploads, mountPath: /data}
        - {name: scratch, mountPath: /scratch}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
  ports:
  - {name: http, port: 80, targetPort: http}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: web}
spec:
  parentRefs:
  - {name: web}
  rules:
  - backendRefs:
    - {name: web, port: 80}
