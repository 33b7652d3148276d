scenario: the HTTPRoute that only redirects is named, and is refused with the one that serves
source: https://github.com/cilium/cilium/issues/34111
with:
  image: registry.example/web:2
  deployment: web
  route: httproute/web-http
ends: rejected route-not-found
shows:
- web-https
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
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: web-http
  annotations: {sandbox/controller: io.cilium/gateway-controller}
spec:
  parentRefs:
  - {name: web, sectionName: http}
  hostnames: [shop.example]
  rules:
  - filters:
    - type: RequestRedirect
      requestRedirect: {scheme: https, port: 443, statusCode: 302}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: web-https
  annotations: {sandbox/controller: io.cilium/gateway-controller}
spec:
  parentRefs:
  - {name: web, sectionName: https}
  hostnames: [shop.example]
  rules:
  - backendRefs:
    - {name: web, port: 80}
