scenario: a Service with the protocol and path for Kong is released
source: https://github.com/Kong/kong-operator/issues/3750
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
        - {name: https, containerPort: 8443}
---
apiVersion: v1
kind: Service
metadata:
  name: web
  annotations: {konghq.com/protocol: https, konghq.com/path: /api}
spec:
  selector: {app: web}
  ports:
  - {name: https, port: 443, targetPort: https}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: web
  annotations: {sandbox/controller: konghq.com/kic-gateway-controller}
spec:
  parentRefs:
  - {name: web}
  rules:
  - backendRefs:
    - {name: web, port: 443}
