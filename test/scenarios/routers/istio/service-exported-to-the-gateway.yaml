scenario: a release is promoted when the Service, DestinationRule and VirtualService are limited by `exportTo`
source: https://github.com/argoproj/argo-rollouts/issues/3141
base: [deployment, service]
users: virtualservice/web
ends: promoted completed
---
kind: Deployment
spec:
  template:
    spec:
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
kind: Service
metadata:
  annotations:
    networking.istio.io/exportTo: '.,ingress-system'
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: { name: web }
spec:
  host: web
  exportTo: [., ingress-system]
  subsets: [{ name: stable, labels: { app: web } }]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web }
spec:
  exportTo: [., ingress-system]
  hosts: [frontend.shop.svc.cluster.local]
  http:
    - { name: http-primary, route: [{ destination: { host: web, subset: stable }, weight: 100 }] }
