scenario: a Helm-managed Deployment with the Recreate strategy is rejected, with a hint to change the chart instead of patching
source: bjw-s-labs/helm-charts (app-template), default values
base: [deployment-own-registry, service-unnamed-port, httproute]
users: httproute/web
ends: rejected unsafe-strategy
rules: [strategy-recreate, helm-managed]
---
kind: Deployment
metadata:
  labels: { app.kubernetes.io/managed-by: Helm }
  annotations: { meta.helm.sh/release-name: web, meta.helm.sh/release-namespace: shop }
spec:
  strategy: { type: Recreate }
