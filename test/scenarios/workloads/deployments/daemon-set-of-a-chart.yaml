scenario: a DaemonSet with the name in `deployment` is rejected, and the error names its kind
source: https://github.com/traefik/traefik-helm-chart/issues/645
with:
  image: ghcr.io/acme/web:2
  deployment: web
ends: rejected deployment-not-found
rules: [workload-kind-unsupported]
shows: [DaemonSet, kubectl]
---
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: web }
spec:
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec: { hostNetwork: true, containers: [{ name: app, image: "ghcr.io/acme/web:1" }] }
