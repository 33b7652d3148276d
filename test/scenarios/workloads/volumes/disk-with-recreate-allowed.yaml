scenario: a ReadWriteOnce volume is still rejected when `allow` lists only Recreate
source: https://github.com/n8n-io/n8n-hosting/issues/106
base: [deployment]
with:
  allow: Recreate
ends: rejected unsafe-strategy
rules: [pvc-read-write-once, allow-unused, router-end-of-life, strategy-recreate]
shows: [web-data, ReadWriteOnce]
---
kind: Deployment
spec:
  replicas: 1
  strategy: { type: Recreate }
  template:
    spec:
      volumes: [{ name: data, persistentVolumeClaim: { claimName: web-data } }]
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
          volumeMounts: [{ name: data, mountPath: /data }]
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: web-data }
spec:
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: 1Gi } }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example
      http:
        paths:
          - { path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }
