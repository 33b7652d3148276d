scenario: a VirtualService that still has a canary at weight 0, whose Service went with Argo Rollouts, is told to remove it
source: https://github.com/argoproj/argo-rollouts/issues/3088
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
users: virtualservice/web
ends: rejected route-unsupported
shows: ["Remove the entry of web-canary", "at weight 0", "it has no requests"]
hides: ["already split"]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata:
      labels: { app: web }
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
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web }
spec:
  hosts: [web.example]
  gateways: [istio-system/public]
  http:
    - name: primary
      route:
        - { destination: { host: web.shop.svc.cluster.local, port: { number: 80 } }, weight: 100 }
        - { destination: { host: web-canary.shop.svc.cluster.local, port: { number: 80 } }, weight: 0 }
