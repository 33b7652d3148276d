scenario: a Mapping gives the new version 2 % of its users, and to testers by a header whose value is true
source: https://github.com/emissary-ingress/emissary/issues/1227
with:
  image: registry.example/web:2
  deployment: web
  route: mapping/web
  weights: 2, 20
  preview: header x-next-version=true
ends: promoted completed
shows:
- x-next-version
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
spec: {hostname: '*', prefix: /, service: web}
