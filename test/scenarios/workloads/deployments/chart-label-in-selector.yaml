scenario: a Deployment that selects by `helm.sh/chart` is promoted
source: charts made before Helm 3
base: [deployment-own-registry, service-unnamed-port, httproute]
users: httproute/web
ends: promoted completed
---
kind: Deployment
spec:
  selector: { matchLabels: { helm.sh/chart: web-1.2.3 } }
  template:
    metadata: { labels: { helm.sh/chart: web-1.2.3 } }
