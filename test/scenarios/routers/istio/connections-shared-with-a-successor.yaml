scenario: a TCP rule that sends 20% to another Service is split within stable's share, with a warning about connections
source: https://github.com/fluxcd/flagger/issues/1807
base: [deployment]
ends: promoted completed
rules: [route-splits-connections, route-weights-scaled]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: tcp, port: 5000, targetPort: http }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: next }
spec:
  replicas: 2
  selector: { matchLabels: { app: next } }
  template:
    metadata: { labels: { app: next } }
    spec:
      containers:
        - name: web
          image: ghcr.io/acme/next:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: next }
spec: { selector: { app: next }, ports: [{ name: tcp, port: 5000, targetPort: http }] }
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: { name: web }
spec: { host: web, subsets: [{ name: main, labels: { app: web } }] }
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: { name: next }
spec: { host: next, subsets: [{ name: all, labels: { app: next } }] }
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web }
spec:
  hosts: [shop.example]
  gateways: [istio-system/public]
  tcp:
    - route:
        - { destination: { host: web, subset: main }, weight: 80 }
        - { destination: { host: next, subset: all }, weight: 20 }
