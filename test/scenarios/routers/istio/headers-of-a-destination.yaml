scenario: a VirtualService that ExternalDNS reads, whose only destination has a weight and headers but no port
source: https://github.com/fluxcd/flagger/issues/854
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
users: virtualservice/web
ends: promoted completed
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
metadata:
  name: web
  annotations:
    external-dns.alpha.kubernetes.io/target: lb.example
spec:
  hosts: [web.example]
  gateways: [istio-system/public]
  http:
    - route:
        - destination: { host: web }
          weight: 100
          headers: { response: { remove: [x-powered-by] } }
