scenario: "a Deployment managed by a Flux Kustomization is rejected, and the error suggests `until: verdict`"
source: docs/guides/gitops.md
base: [deployment, service, httproute]
users: httproute/web
ends: rejected owned-by-controller
rules: [gitops-owns-stable]
shows: [Flux, "until: verdict"]
---
kind: Deployment
metadata: { labels: { kustomize.toolkit.fluxcd.io/name: shop, kustomize.toolkit.fluxcd.io/namespace: flux-system } }
