scenario: an app whose Service selects by a version label is promoted
source: kubernetes.io, a Service switched by hand between versions
base: [deployment, service, httproute]
users: httproute/web
ends: promoted completed
---
kind: Deployment
spec:
  selector: { matchLabels: { version: "1" } }
  template:
    metadata: { labels: { version: "1" } }
---
kind: Service
spec: { selector: { version: "1" } }
