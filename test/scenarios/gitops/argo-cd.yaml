scenario: "a Deployment managed by Argo CD is rejected, and the error suggests `until: verdict`"
source: https://github.com/argoproj/argo-cd/issues/12967
base: [deployment, service, httproute]
users: httproute/web
ends: rejected owned-by-controller
rules: [gitops-owns-stable]
shows: ["until: verdict"]
---
kind: Deployment
metadata: { annotations: { argocd.argoproj.io/tracking-id: "shop:apps/Deployment:shop/web" } }
