scenario: a load balancer with a fixed address and a name from ExternalDNS, which an HTTPRoute leads to as well
source: https://github.com/fluxcd/flagger/issues/201
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
users: httproute/web
ends: promoted completed
shows: ["LoadBalancer"]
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
metadata:
  name: web
  annotations:
    external-dns.alpha.kubernetes.io/hostname: direct.web.example
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
  type: LoadBalancer
  loadBalancerIP: 192.0.2.7
  externalTrafficPolicy: Local
  healthCheckNodePort: 31999
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules:
    - backendRefs: [{ name: web, port: 80 }]
