scenario: twelve pods of KEDA, of which none may be missing during an update
source: https://github.com/kedacore/keda/issues/2720
with:
  image: ghcr.io/acme/web:2
  deployment: web
users: ingress/web
ends: promoted completed
shows: ['ScaledObject']
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 12
  strategy: { type: RollingUpdate, rollingUpdate: { maxSurge: 10%, maxUnavailable: 0 } }
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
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
---
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata: { name: web }
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: web }
  minReplicaCount: 1
  maxReplicaCount: 20
  triggers: [{ type: cpu, metricType: Utilization, metadata: { value: "50" } }]
