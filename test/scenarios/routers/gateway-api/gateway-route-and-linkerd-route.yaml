scenario: a route of the gateway and one of Linkerd, which nobody has named, are refused with both names
source: https://github.com/fluxcd/flagger/issues/1889
with:
  image: registry.example/web:2
  deployment: web
  metrics: |
    - preset: auto
users: httproute/web
ends: rejected ambiguous-route
shows:
- httproute/web
- httproute/canary-web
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
      annotations: {linkerd.io/inject: enabled}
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
  annotations: {sandbox/controller: gateway.envoyproxy.io/gatewayclass-controller}
spec:
  parentRefs:
  - {name: web}
  rules:
  - backendRefs:
    - {name: web, port: 80}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: canary-web
  annotations: {sandbox/controller: linkerd.io/policy-controller}
spec:
  parentRefs:
  - {group: core, kind: Service, name: web, port: 80}
  rules:
  - backendRefs:
    - {name: web, port: 80}
