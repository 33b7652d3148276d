scenario: "an app behind a Cloudflare tunnel is promoted with `route: replicas`"
source: https://github.com/cloudflare/argo-tunnel-examples/pull/4
base: [deployment, service]
with:
  route: replicas
users: service/web
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: cloudflared }
spec:
  replicas: 2
  selector: { matchLabels: { app: cloudflared } }
  template:
    metadata: { labels: { app: cloudflared } }
    spec:
      containers: [{ name: cloudflared, image: "cloudflare/cloudflared:2026.8.0" }]
