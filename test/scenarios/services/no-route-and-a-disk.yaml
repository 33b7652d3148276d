scenario: a missing route, a ReadWriteOnce volume and the Recreate strategy are all reported as errors in one run
source: bitnami/charts (tomcat) and stefanprodan/podinfo, default values
with:
  image: registry.example/web:2
  deployment: web
ends: rejected route-not-found
rules: [pvc-read-write-once, route-none-found, strategy-recreate]
shows: ["route: replicas", ReadWriteOnce, Recreate]
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: web }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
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
      volumes: [{ name: data, persistentVolumeClaim: { claimName: web } }]
      containers:
        - name: web
          image: registry.example/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80, targetPort: http }] }
