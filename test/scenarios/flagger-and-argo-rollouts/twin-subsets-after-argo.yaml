scenario: a stable and a canary subset with the same labels, at 100 and 0, as Argo Rollouts wanted them
source: https://github.com/argoproj/argo-rollouts/issues/3125
with:
  image: registry.example/web:2
  deployment: web
  route: virtualservice/web
  metrics: |
    - preset: auto
users: virtualservice/web
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers: [{ name: web, image: "registry.example/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata:
  name: web
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: networking.istio.io/v1beta1
kind: DestinationRule
metadata:
  name: web
spec:
  host: web
  subsets:
    - { name: stable, labels: { app: web } }
    - { name: canary, labels: { app: web } }
---
apiVersion: networking.istio.io/v1beta1
kind: VirtualService
metadata:
  name: web
spec:
  hosts: [shop.example]
  gateways: [istio-system/public]
  http:
    - name: primary
      route:
        - { destination: { host: web, subset: stable }, weight: 100 }
        - { destination: { host: web, subset: canary }, weight: 0 }
