scenario: an Istio Sidecar that a controller owns is copied for the canary
source: https://github.com/istio/istio/issues/45806
with:
  image: ghcr.io/acme/web:2
  deployment: web
users: virtualservice/web
ends: promoted completed
shows:
  - Sidecar
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { component: web } }
  template:
    metadata: { labels: { component: web } }
    spec:
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { component: web }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web }
spec:
  hosts: [shop.example]
  gateways: [istio-system/public]
  http: [{ route: [{ destination: { host: web } }] }]
---
apiVersion: networking.istio.io/v1
kind: Sidecar
metadata:
  name: web
  ownerReferences:
    - apiVersion: fences.example/v1
      kind: Fence
      name: web
      uid: 7d1f3a52-0000-4000-8000-000000000009
      controller: true
      blockOwnerDeletion: true
spec:
  workloadSelector: { labels: { component: web } }
  egress: [{ hosts: ["*/cart.shop.svc.cluster.local", istio-system/*] }]
