scenario: a bad version is rolled back on an HTTPRoute that already sends 10% to a hand-made canary
source: https://github.com/envoyproxy/gateway/issues/6742
base: [auto-metrics]
with:
  image: registry.example/app:2-bad50
  deployment: stable
  route: httproute/canary-route
users: httproute/canary-route
ends: rolled-back metric-failed
rules: [preset-auto-selected, route-weights-scaled]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: stable}
spec:
  replicas: 2
  selector:
    matchLabels: {app: stable}
  template:
    metadata:
      labels: {app: stable}
    spec:
      containers:
      - name: stable
        image: registry.example/app:1
        ports:
        - {containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: stable-service}
spec:
  selector: {app: stable}
  ports:
  - {name: http, port: 80, targetPort: 8080}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: canary}
spec:
  replicas: 2
  selector:
    matchLabels: {app: canary}
  template:
    metadata:
      labels: {app: canary}
    spec:
      containers:
      - name: canary
        image: registry.example/app:1
        ports:
        - {containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: canary-service}
spec:
  selector: {app: canary}
  ports:
  - {name: http, port: 80, targetPort: 8080}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: canary-route}
spec:
  parentRefs:
  - {name: web}
  hostnames: [example.com]
  rules:
  - matches:
    - path: {type: PathPrefix, value: /}
    backendRefs:
    - {name: stable-service, port: 80, weight: 90}
    - {name: canary-service, port: 80, weight: 10}
