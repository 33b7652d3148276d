scenario: a port that Linkerd takes as opaque is not split by an HTTPRoute, which is said before the start
source: https://github.com/linkerd/linkerd2/issues/10853
with:
  image: registry.example/web:2
  deployment: web
ends: rejected policy-mismatch
shows:
- opaque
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
      annotations: {linkerd.io/inject: enabled, config.linkerd.io/opaque-ports: '8080'}
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {name: http, containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata:
  name: web
  annotations: {config.linkerd.io/opaque-ports: '80,8080'}
spec:
  selector: {app: web}
  ports:
  - {name: http, port: 80, targetPort: http}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: web
  annotations: {sandbox/controller: linkerd.io/policy-controller}
spec:
  parentRefs:
  - {group: core, kind: Service, name: web, port: 80}
  rules:
  - backendRefs:
    - {name: web, port: 80}
