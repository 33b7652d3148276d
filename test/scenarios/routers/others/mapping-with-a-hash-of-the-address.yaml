scenario: a Mapping with the namespace in its host and a hash of the address is released with a warning
source: https://github.com/emissary-ingress/emissary/issues/2165
with:
  image: registry.example/web:2
  deployment: web
ends: promoted completed
shows:
- ring_hash
hides:
- Consul
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 3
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
apiVersion: getambassador.io/v3alpha1
kind: Mapping
metadata: {name: web}
spec:
  hostname: '*'
  grpc: true
  prefix: /shop.Cart/
  rewrite: /shop.Cart/
  service: web.shop:80
  resolver: endpoint
  load_balancer: {policy: ring_hash, source_ip: true}
