scenario: a VirtualService to the only subset of a Service, by the version of its pods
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
