scenario: "a Deployment that still selects by Harness's track label is promoted with `route: replicas`"
source: https://github.com/harness/developer-hub/pull/809
base: [deployment, service]
with:
  route: replicas
  weights: 25, 50
users: service/web
ends: promoted completed
---
kind: Deployment
spec:
  selector: { matchLabels: { harness.io/track: stable } }
  template:
    metadata: { labels: { harness.io/track: stable } }
