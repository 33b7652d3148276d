scenario: pgAdmin with a ReadWriteOnce volume is rejected, and the error names the claim
source: rowanruseler/helm-charts, charts/pgadmin4/templates/deployment.yaml
with:
  image: dpage/pgadmin4:9.2
  deployment: pgadmin4
users: ingress/pgadmin4
ends: rejected unsafe-strategy
rules: [pvc-read-write-once, helm-managed, image-container-left-behind, router-end-of-life]
shows: [PersistentVolumeClaim/pgadmin4]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: pgadmin4
  labels: { app.kubernetes.io/managed-by: Helm }
  annotations: { meta.helm.sh/release-name: pgadmin4, meta.helm.sh/release-namespace: shop }
spec:
  replicas: 1
  selector: { matchLabels: { app.kubernetes.io/name: pgadmin4, app.kubernetes.io/instance: pgadmin4 } }
  template:
    metadata: { labels: { app.kubernetes.io/name: pgadmin4, app.kubernetes.io/instance: pgadmin4 } }
    spec:
      initContainers: [{ name: init-chmod-data, image: docker.io/dpage/pgadmin4:9.1 }]
      volumes: [{ name: data, persistentVolumeClaim: { claimName: pgadmin4 } }]
      containers:
        - name: pgadmin4
          image: docker.io/dpage/pgadmin4:9.1
          ports: [{ name: http, containerPort: 80 }]
          volumeMounts: [{ name: data, mountPath: /var/lib/pgadmin }]
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: pgadmin4 }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 10Gi } } }
---
apiVersion: v1
kind: Service
metadata: { name: pgadmin4 }
spec:
  selector: { app.kubernetes.io/name: pgadmin4, app.kubernetes.io/instance: pgadmin4 }
  ports: [{ name: http, port: 80, targetPort: 80 }]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: pgadmin4 }
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example
      http:
        paths: [{ path: /, pathType: Prefix, backend: { service: { name: pgadmin4, port: { number: 80 } } } }]
