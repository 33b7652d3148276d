scenario: "a Deployment managed by a Flux HelmRelease is rejected, and the error suggests `until: verdict`"
source: https://fluxcd.io/flux/components/helm/helmreleases/
base: [deployment, service, httproute]
users: httproute/web
ends: rejected owned-by-controller
rules: [gitops-owns-stable]
shows: [Flux HelmRelease shop/web, "until: verdict"]
---
kind: Deployment
metadata: { labels: { app.kubernetes.io/managed-by: Helm, helm.toolkit.fluxcd.io/name: web, helm.toolkit.fluxcd.io/namespace: shop }, annotations: { meta.helm.sh/release-name: web, meta.helm.sh/release-namespace: shop } }
