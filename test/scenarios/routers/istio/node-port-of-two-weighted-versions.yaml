scenario: one of two weighted versions behind a NodePort Service in the mesh is promoted
source: https://github.com/istio/istio/issues/7275
with:
  image: ghcr.io/acme/callme-v2:2
  deployment: callme-v2
users: virtualservice/callme
ends: promoted completed
rules: [route-weights-scaled, service-split-by-subset]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: callme-v1 }
spec:
  replicas: 1
  selector: { matchLabels: { app: callme, version: v1 } }
  template:
    metadata: { labels: { app: callme, version: v1 } }
    spec:
      containers: [{ name: callme, image: ghcr.io/acme/callme-v1:1, ports: [{ containerPort: 8091 }] }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: callme-v2 }
spec:
  replicas: 1
  selector: { matchLabels: { app: callme, version: v2 } }
  template:
    metadata: { labels: { app: callme, version: v2 } }
    spec:
      containers: [{ name: callme, image: ghcr.io/acme/callme-v2:1, ports: [{ containerPort: 8091 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: callme }
spec:
  selector: { app: callme }
  ports: [{ name: http, port: 8091, targetPort: 8091 }]
  type: NodePort
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: { name: callme }
spec:
  host: callme
  subsets: [{ name: v1, labels: { version: v1 } }, { name: v2, labels: { version: v2 } }]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: callme }
spec:
  hosts: [callme]
  http:
    - route:
        - { destination: { host: callme, subset: v1 }, weight: 20 }
        - { destination: { host: callme, subset: v2 }, weight: 80 }
