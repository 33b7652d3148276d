scenario: a Deployment that Argo CD keeps as it is in git is refused with the way that goes with it
source: https://github.com/argoproj/argo-cd/issues/12967
base: [deployment, service, httproute]
users: httproute/web
ends: rejected owned-by-controller
rules: [gitops-owns-stable]
shows: ["until: promotion"]
---
kind: Deployment
metadata: { annotations: { argocd.argoproj.io/tracking-id: "shop:apps/Deployment:shop/web" } }
