scenario: "`route: virtualservice/NAME.NAMESPACE` for a VirtualService in another namespace is rejected as not found"
source: gateways and their routes in a namespace of their own
with:
  image: registry.example/api:2
  deployment: api
  route: virtualservice/api.monitoring
ends: rejected route-not-found
rules: [route-missing]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: api }
spec:
  replicas: 2
  selector: { matchLabels: { app: api } }
  template:
    metadata: { labels: { app: api } }
    spec:
      containers: [{ name: api, image: "registry.example/api:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: api }
spec: { selector: { app: api }, ports: [{ port: 80, targetPort: http }] }
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: api, namespace: monitoring }
spec:
  hosts: [api.example.com]
  gateways: [public]
  http: [{ route: [{ destination: { host: api.shop.svc.cluster.local } }] }]
