scenario: the public Deployment is promoted when it shares a Service with an admin one, each with its own subset and path
source: https://github.com/argoproj/argo-rollouts/issues/2010
base: [deployment-own-registry]
with:
  route: virtualservice/web
ends: promoted completed
rules: [service-split-by-subset]
hides: [Select metrics by]
---
kind: Deployment
spec:
  selector: { matchLabels: { role: public } }
  template:
    metadata: { labels: { role: public } }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web-admin
spec:
  replicas: 1
  selector: { matchLabels: { app: web, role: admin } }
  template:
    metadata: { labels: { app: web, role: admin } }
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
    - { name: admin, labels: { role: admin } }
    - { name: public, labels: { role: public } }
---
apiVersion: networking.istio.io/v1beta1
kind: VirtualService
metadata:
  name: web
spec:
  hosts: [shop.example]
  gateways: [istio-system/public]
  http:
    - match: [{ uri: { prefix: /admin/ } }]
      route: [{ destination: { host: web, subset: admin } }]
    - match: [{ uri: { prefix: /pages/ } }]
      route: [{ destination: { host: web, subset: public } }]
