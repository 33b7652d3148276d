scenario: a VirtualServer whose routes match by method, and partly redirect, is released
source: https://github.com/nginx/kubernetes-ingress/issues/5445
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
apiVersion: k8s.nginx.org/v1
kind: VirtualServer
metadata: {name: web}
spec:
  host: shop.example
  upstreams:
  - {name: app, service: web, port: 80, use-cluster-ip: true}
  routes:
  - path: /api/stats
    matches:
    - conditions:
      - {variable: $request_method, value: GET}
      action:
        redirect: {code: 301, url: 'https://shop.example/'}
    action: {pass: app}
  - path: /api
    matches:
    - conditions:
      - {variable: $request_method, value: GET}
      action: {pass: app}
    action: {pass: app}
  - path: /
    action: {pass: app}
status: {state: Valid}
