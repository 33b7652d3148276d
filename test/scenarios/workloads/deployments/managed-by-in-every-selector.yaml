scenario: a bad version is rolled back when Kustomize has added `managed-by` to every selector
source: AdhamAfis/curiopay-api, k8s/base/kustomization.yaml
base: [auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
users: ingress/web-ingress
ends: rolled-back metric-failed
rules: [preset-auto-selected, router-end-of-life]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: web}
data: {MODE: live}
---
apiVersion: v1
kind: Secret
metadata: {name: web}
stringData: {key: made-up-4410}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  labels: {app: web, app.kubernetes.io/name: web, app.kubernetes.io/part-of: pay, app.kubernetes.io/managed-by: kustomize,
    environment: production}
spec:
  replicas: 2
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  selector:
    matchLabels: {app: web, app.kubernetes.io/name: web, app.kubernetes.io/part-of: pay, app.kubernetes.io/managed-by: kustomize,
      environment: production}
  template:
    metadata:
      labels: {app: web, app.kubernetes.io/name: web, app.kubernetes.io/part-of: pay, app.kubernetes.io/managed-by: kustomize,
        environment: production}
    spec:
      containers:
      - name: web
        image: ghcr.io/acme/web:1
        ports:
        - {containerPort: 3000}
        envFrom:
        - configMapRef: {name: web}
        - secretRef: {name: web}
        readinessProbe:
          httpGet: {path: /ready, port: 8080}
          initialDelaySeconds: 15
---
apiVersion: v1
kind: Service
metadata:
  name: web
  labels: {app: web, app.kubernetes.io/name: web, app.kubernetes.io/part-of: pay, app.kubernetes.io/managed-by: kustomize,
    environment: production}
spec:
  selector: {app: web, app.kubernetes.io/name: web, app.kubernetes.io/part-of: pay, app.kubernetes.io/managed-by: kustomize,
    environment: production}
  ports:
  - {name: http, port: 80, targetPort: 3000}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web-ingress
  annotations: {kubernetes.io/ingress.class: nginx, nginx.ingress.kubernetes.io/use-regex: 'true', nginx.ingress.kubernetes.io/ssl-redirect: 'true'}
spec:
  rules:
  - host: shop.example
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: web
            port: {number: 80}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: web}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}
  minReplicas: 2
  maxReplicas: 10
  metrics:
  - type: Resource
    resource:
      name: cpu
      target: {type: Utilization, averageUtilization: 70}
  - type: Resource
    resource:
      name: memory
      target: {type: Utilization, averageUtilization: 70}
