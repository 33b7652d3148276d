scenario: an HTTPRoute with the dots of its host in its name is split, and open to testers
source: https://github.com/cilium/cilium/issues/29080
with:
  image: registry.example/web:2
  deployment: web
  route: httproute/web.shop.example
  preview: header x-canary=always
  metrics: |
    - preset: auto
users: httproute/web.shop.example
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
  ports:
  - {name: http, port: 80, targetPort: 8080}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: web.shop.example
  annotations: {sandbox/controller: io.cilium/gateway-controller}
spec:
  parentRefs:
  - {name: web, namespace: shop}
  hostnames: [web.shop.example]
  rules:
  - backendRefs:
    - group: ''
      kind: Service
      name: web
      port: 80
      weight: 100
      filters:
      - type: RequestHeaderModifier
        requestHeaderModifier:
          set:
          - {name: X-Served-In, value: shop}
