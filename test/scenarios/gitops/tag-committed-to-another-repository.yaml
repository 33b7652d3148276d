scenario: "with `until: promotion`, a Deployment managed by Argo CD pauses with all traffic on the canary"
source: 80-hours-a-week/2-cho-community-be, .github/workflows/deploy-k8s.yml
base: [deployment, service-unnamed-port, httproute, auto-metrics]
with:
  image: 123456789012.dkr.ecr.ap-northeast-2.amazonaws.com/forum-prod-backend-k8s:sha-4f2a9c1d
  until: promotion
  ready-timeout: 15m
users: httproute/web
ends: paused paused
rules: [gitops-owns-route, preset-auto-selected]
shows: [resume]
---
kind: Deployment
metadata:
  annotations: {argocd.argoproj.io/tracking-id: 'web:apps/Deployment:shop/web'}
spec:
  template:
    spec:
      containers:
      - name: web
        image: 123456789012.dkr.ecr.ap-northeast-2.amazonaws.com/forum-prod-backend-k8s:sha-1b7e0d2a
        ports:
        - {name: http, containerPort: 8080}
---
kind: Service
metadata:
  labels: {app: web}
  annotations: {argocd.argoproj.io/tracking-id: 'web:/Service:shop/web'}
---
kind: HTTPRoute
metadata:
  annotations: {argocd.argoproj.io/tracking-id: 'web:gateway.networking.k8s.io/HTTPRoute:shop/web'}
