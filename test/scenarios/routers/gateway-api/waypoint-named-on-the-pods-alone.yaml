scenario: an ambient mesh route with a waypoint label only on the pods gets a warning that only some callers are split
source: https://github.com/istio/istio/issues/57764
with:
  image: registry.example/web:2
  deployment: web
ends: promoted completed
rules: [route-partial-split]
---
apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: {istio.io/dataplane-mode: ambient}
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
      labels: {app: web, istio.io/use-waypoint: waypoint}
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {name: http, containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
  ports:
  - {name: http, port: 80, targetPort: http}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: web
  annotations: {sandbox/controller: istio.io/mesh-controller}
spec:
  parentRefs:
  - {group: '', kind: Service, name: web, port: 80}
  rules:
  - backendRefs:
    - {name: web, port: 80}
