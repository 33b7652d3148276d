scenario: a bad version behind a Service with a circuit breaker and retries of Linkerd is found
source: https://github.com/linkerd/linkerd2/issues/13406
with:
  image: registry.example/web:2-bad50
  deployment: web
  metrics: |
    - preset: auto
users: httproute/web
ends: rolled-back metric-failed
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
metadata:
  name: web
  annotations: {balancer.linkerd.io/failure-accrual: consecutive, retry.linkerd.io/http: 5xx, retry.linkerd.io/limit: '2'}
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
