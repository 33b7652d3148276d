scenario: a redirect-only HTTPRoute in `route` is rejected, and the error suggests the route that serves the app
source: https://github.com/cilium/cilium/issues/34111
base: [deployment-own-registry, service-numeric-target]
with:
  route: httproute/web-http
ends: rejected route-not-found
rules: [route-no-stable-backend, bypass-route]
shows: [web-https]
---
kind: Deployment
spec:
  template:
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {containerPort: 8080}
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
