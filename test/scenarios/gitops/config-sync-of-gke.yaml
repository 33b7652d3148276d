scenario: "a Deployment managed by Config Sync is rejected, and the error suggests `until: verdict`"
source: https://cloud.google.com/kubernetes-engine/config-sync/docs/how-to/prevent-config-drift
base: [deployment, service, httproute]
users: httproute/web
ends: rejected owned-by-controller
rules: [gitops-owns-stable]
shows: [Config Sync, "until: verdict"]
---
kind: Deployment
metadata: { labels: { app.kubernetes.io/managed-by: configmanagement.gke.io }, annotations: { configmanagement.gke.io/managed: enabled, configsync.gke.io/resource-id: apps_deployment_shop_web } }
