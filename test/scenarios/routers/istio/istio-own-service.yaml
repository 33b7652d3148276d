scenario: one of two Istio versions is promoted once it has its own Service, as the `service-shared` error suggests
source: istio.io, traffic shifting
with:
  image: registry.example/svc:1.1
  deployment: svc-v1
users: virtualservice/svc
ends: promoted completed
rules: [bypass-service]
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
  http: [{ route: [{ destination: { host: svc-v1-only } }] }]
---
apiVersion: v1
kind: Service
metadata: { name: svc-v1-only }
spec: { selector: { app: svc, version: v1 }, ports: [{ port: 8080, targetPort: 8080 }] }
