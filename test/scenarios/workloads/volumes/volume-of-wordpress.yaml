scenario: a WordPress with one disk and the strategy for it is told both things that two versions cannot share
source: https://github.com/bitnami/charts/issues/16079
with:
  image: ghcr.io/acme/web:2
  deployment: web
users: httproute/web
ends: rejected unsafe-strategy
shows: ['PersistentVolumeClaim/wordpress', 'Recreate']
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 1
  strategy: { type: Recreate }
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
        - { name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }
      volumes: [{ name: data, persistentVolumeClaim: { claimName: wordpress } }]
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
metadata: { name: wordpress }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 10Gi } } }
