scenario: a query with the variables of a template of Flagger is told to write their values
source: https://github.com/fluxcd/flagger/issues/1351
with:
  image: registry.example/web:2
  deployment: web
  metrics: |
    - name: lag
      query: sum(kafka_consumergroup_lag{consumergroup="{{ variables.group }}"})
      variables:
        group: orders
      max: 100
users: httproute/web
ends: rejected invalid-config
shows:
- variables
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
metadata: {name: web}
spec:
  parentRefs:
  - {name: web}
  rules:
  - backendRefs:
    - {name: web, port: 80}
