scenario: half of the calls go to a host outside the cluster, and keep doing so
source: https://github.com/istio/istio/issues/8026
with:
  image: registry.example/web:2
  deployment: web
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
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: web}
spec:
  hosts: [web]
  http:
  - rewrite: {authority: web.example.com}
    route:
    - destination: {host: web}
      weight: 50
    - destination: {host: web.example.com}
      weight: 50
