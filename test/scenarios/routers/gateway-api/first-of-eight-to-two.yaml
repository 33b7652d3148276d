scenario: a backend with 80% of a rule is analysed by its own pods, although its name is a prefix of the other backend's
source: https://github.com/envoyproxy/gateway/issues/2170
base: [auto-metrics]
with:
  image: registry.example/app:2
  deployment: backend
  weights: 5, 10, 20, 50, 80
users: httproute/http-headers
ends: promoted completed
rules: [preset-auto-selected, route-weights-scaled]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: backend}
spec:
  replicas: 1
  selector:
    matchLabels: {app: backend}
  template:
    metadata:
      labels: {app: backend}
    spec:
      containers:
      - name: backend
        image: registry.example/app:1
        ports:
        - {containerPort: 3000}
---
apiVersion: v1
kind: Service
metadata: {name: backend}
spec:
  selector: {app: backend}
  ports:
  - {name: http, port: 3000, targetPort: 3000}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: backend-2}
spec:
  replicas: 1
  selector:
    matchLabels: {app: backend-2}
  template:
    metadata:
      labels: {app: backend-2}
    spec:
      containers:
      - name: backend-2
        image: registry.example/app:1
        ports:
        - {containerPort: 3000}
---
apiVersion: v1
kind: Service
metadata: {name: backend-2}
spec:
  selector: {app: backend-2}
  ports:
  - {name: http, port: 3000, targetPort: 3000}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: http-headers}
spec:
  parentRefs:
  - {name: web}
  hostnames: [backends.example]
  rules:
  - matches:
    - path: {type: PathPrefix, value: /}
    backendRefs:
    - {group: '', kind: Service, name: backend, port: 3000, weight: 8}
    - {group: '', kind: Service, name: backend-2, port: 3000, weight: 2}
