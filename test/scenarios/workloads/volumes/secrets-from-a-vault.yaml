scenario: an app whose secrets a driver mounts, and that stores uploads on a shared disk
source: https://github.com/kubernetes-sigs/secrets-store-csi-driver/issues/372
with:
  image: ghcr.io/acme/web:2
  deployment: web
users: httproute/web
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      serviceAccountName: web
      volumes:
        - { name: secrets, csi: { driver: secrets-store.csi.k8s.io, readOnly: true, volumeAttributes: { secretProviderClass: web } } }
        - { name: uploads, persistentVolumeClaim: { claimName: uploads } }
      containers: [{ name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: web, port: 80 }] }] }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: uploads }
spec: { storageClassName: efs, accessModes: [ReadWriteMany], resources: { requests: { storage: 5Gi } } }
status: { phase: Bound, accessModes: [ReadWriteMany] }
