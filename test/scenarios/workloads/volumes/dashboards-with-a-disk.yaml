scenario: Grafana with a ReadWriteOnce volume is rejected, and the error names the claim and suggests ReadWriteMany
source: helm install, Grafana's chart with persistence
with:
  image: grafana/grafana:12.2.0
  deployment: grafana
users: ingress/grafana
ends: rejected unsafe-strategy
rules: [pvc-read-write-once, router-end-of-life]
shows: [PersistentVolumeClaim shop/grafana, ReadWriteMany]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: grafana }
spec:
  replicas: 1
  selector: { matchLabels: { app.kubernetes.io/name: grafana } }
  template:
    metadata: { labels: { app.kubernetes.io/name: grafana } }
    spec:
      securityContext: { fsGroup: 472 }
      volumes: [{ name: storage, persistentVolumeClaim: { claimName: grafana } }]
      containers: [{ name: grafana, image: "grafana/grafana:12.1.0", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: grafana }
spec: { selector: { app.kubernetes.io/name: grafana }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: grafana }
spec: { ingressClassName: nginx, rules: [{ host: web.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: grafana, port: { number: 80 } } } }] } }] }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: grafana }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 10Gi } } }
status: { phase: Bound, accessModes: [ReadWriteOnce] }
