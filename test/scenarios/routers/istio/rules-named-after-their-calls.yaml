scenario: a release through a namespace-local VirtualService with rules named by method and path is promoted
source: https://github.com/istio/istio/issues/38934
base: [deployment-own-registry, service]
with:
  route: virtualservice/web
users: virtualservice/web
ends: promoted completed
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
        - {containerPort: 8079}
---
kind: Service
spec:
  ports:
  - {name: http, port: 8080, targetPort: 8080}
  - {name: http-health, port: 8079, targetPort: 8079}
---
apiVersion: networking.istio.io/v1beta1
kind: VirtualService
metadata: {name: web}
spec:
  exportTo: [.]
  hosts: [web.shop.svc.cluster.local]
  http:
  - name: GET-/v1/cart
    match:
    - method: {exact: GET}
      uri: {exact: /v1/cart}
    timeout: 6s
    retries: {attempts: 2, retryOn: retriable-status-codes}
    route:
    - destination:
        host: web.shop.svc.cluster.local
        port: {number: 8080}
      headers:
        request:
          add: {x-envoy-retriable-status-codes: '408,429'}
  - name: others
    route:
    - destination:
        host: web.shop.svc.cluster.local
        port: {number: 8080}
