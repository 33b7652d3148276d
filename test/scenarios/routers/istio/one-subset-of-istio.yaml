scenario: a release through a VirtualService to a Service's only subset, selected by version label, is promoted
source: https://github.com/argoproj/argo-rollouts/issues/617
base: [deployment, service]
users: virtualservice/web
ends: promoted completed
---
kind: Deployment
spec:
  template:
    metadata: { labels: { version: v1 } }
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web }
spec: { hosts: [web.example.com], gateways: [istio-system/public], http: [{ route: [{ destination: { host: web, subset: v1 } }] }] }
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: { name: web }
spec: { host: web, subsets: [{ name: v1, labels: { version: v1 } }] }
