scenario: a workflow that commits the tag for Argo CD pauses with everything on the canary
source: 80-hours-a-week/2-cho-community-be, .github/workflows/deploy-k8s.yml
with:
  image: 123456789012.dkr.ecr.ap-northeast-2.amazonaws.com/forum-prod-backend-k8s:sha-4f2a9c1d
  deployment: web
  until: promotion
  ready-timeout: 15m
  metrics: |
    - preset: auto
users: httproute/web
ends: paused paused
shows: [resume]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  annotations: {argocd.argoproj.io/tracking-id: 'web:apps/Deployment:shop/web'}
spec:
  replicas: 2
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers:
      - name: web
        image: 123456789012.dkr.ecr.ap-northeast-2.amazonaws.com/forum-prod-backend-k8s:sha-1b7e0d2a
        ports:
        - {name: http, containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata:
  name: web
  labels: {app: web}
  annotations: {argocd.argoproj.io/tracking-id: 'web:/Service:shop/web'}
spec:
  selector: {app: web}
  ports:
  - {port: 80, targetPort: http}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: web
  annotations: {argocd.argoproj.io/tracking-id: 'web:gateway.networking.k8s.io/HTTPRoute:shop/web'}
spec:
  parentRefs:
  - {name: web}
  rules:
  - backendRefs:
    - {name: web, port: 80}
