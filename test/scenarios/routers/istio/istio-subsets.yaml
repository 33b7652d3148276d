scenario: one of two Istio subsets of a Service is promoted with a warning when it has all of the weight
source: istio.io, traffic shifting
with:
  image: registry.example/svc:1.1
  deployment: svc-v1
  copy: DestinationRule
users: virtualservice/svc
ends: promoted completed
rules: [service-split-by-subset]
shows: [subset v1]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: svc-v1 }
spec:
  replicas: 2
  selector: { matchLabels: { app: svc, version: v1 } }
  template:
    metadata: { labels: { app: svc, version: v1 } }
    spec:
      containers: [{ name: svc-v1, image: "registry.example/svc-v1:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: svc-v2 }
spec:
  replicas: 2
  selector: { matchLabels: { app: svc, version: v2 } }
  template:
    metadata: { labels: { app: svc, version: v2 } }
    spec:
      containers: [{ name: svc-v2, image: "registry.example/svc-v2:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: svc }
spec: { selector: { app: svc }, ports: [{ port: 80, targetPort: http }] }
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: { name: svc }
spec: { host: svc, subsets: [{ name: v1, labels: { version: v1 } }, { name: v2, labels: { version: v2 } }] }
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: svc }
spec:
  hosts: [svc.example.com]
  gateways: [public]
  http: [{ route: [{ destination: { host: svc, subset: v1 }, weight: 100 }, { destination: { host: svc, subset: v2 }, weight: 0 }] }]
