scenario: WordPress with a ReadWriteOnce volume and the Recreate strategy is rejected with both errors
source: https://github.com/bitnami/charts/issues/16079
base: [deployment, service, httproute]
users: httproute/web
ends: rejected unsafe-strategy
rules: [pvc-read-write-once, strategy-recreate]
shows: [PersistentVolumeClaim/wordpress, Recreate]
---
kind: Deployment
spec:
  replicas: 1
  strategy: { type: Recreate }
  template:
    spec:
      volumes: [{ name: data, persistentVolumeClaim: { claimName: wordpress } }]
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: wordpress }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 10Gi } } }
