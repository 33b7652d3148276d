scenario: a Deployment that Flux applies from git is refused with the way that goes with it
source: docs/guides/gitops.md
base: [deployment, service, httproute]
users: httproute/web
ends: rejected owned-by-controller
rules: [gitops-owns-stable]
shows: [Flux, "until: promotion"]
---
kind: Deployment
metadata: { labels: { kustomize.toolkit.fluxcd.io/name: shop, kustomize.toolkit.fluxcd.io/namespace: flux-system } }
