scenario: a Service that is typed with its own namespace behind it, as the Mapping has it, is that Service
source: https://github.com/argoproj/argo-rollouts/issues/1417
with:
  image: registry.example/web:2
  deployment: web
  route: mapping/web
  service: web.shop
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
apiVersion: getambassador.io/v3alpha1
kind: Mapping
metadata: {name: web}
spec: {hostname: api.example, prefix: /orders/, resolver: endpoint, service: 'web.shop:80'}
