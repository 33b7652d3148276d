scenario: an HTTPRoute of Cilium whose parent is a ListenerSet, and which rewrites the host
source: https://github.com/cilium/cilium/issues/47633
with:
  image: registry.example/web:2
  deployment: web
  metrics: |
    - preset: auto
users: httproute/web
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
  name: web
  annotations: {sandbox/controller: io.cilium/gateway-controller}
spec:
  parentRefs:
  - {group: gateway.networking.k8s.io, kind: ListenerSet, name: shop}
  hostnames: [shop.example]
  rules:
  - filters:
    - type: URLRewrite
      urlRewrite: {hostname: origin.example}
    backendRefs:
    - {name: web, port: 80}
