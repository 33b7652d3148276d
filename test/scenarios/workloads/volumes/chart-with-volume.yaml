scenario: a Deployment with a ReadWriteOnce volume and the Recreate strategy is rejected, and the error suggests `allow`
source: helm install, Grafana and WordPress
base: [deployment, service]
ends: rejected unsafe-strategy
rules: [pvc-read-write-once, strategy-recreate]
shows: ["allow: PersistentVolumeClaim/web"]
---
kind: Deployment
spec:
  replicas: 1
  strategy: { type: Recreate }
  template:
    spec:
      volumes: [{ name: data, persistentVolumeClaim: { claimName: web } }]
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: web }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: web, port: 80 }] }] }
