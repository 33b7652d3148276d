scenario: a Service whose selector does not match the pods' label is rejected, and the error shows both values
source: https://github.com/istio/istio/issues/7662
with:
  image: registry.example/hello:2
  deployment: hello-deployment-pro
  route: virtualservice/hello-vs
ends: rejected service-not-found
rules: [service-none-found]
shows: [hello-service, "app=hello-deployment"]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: hello-deployment-pro}
spec:
  replicas: 1
  selector:
    matchLabels: {app: hello-deployment, version: pro}
  template:
    metadata:
      labels: {app: hello-deployment, version: pro}
    spec:
      containers:
      - name: hello-pro
        image: registry.example/hello:pro
        ports:
        - {containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: hello-service}
spec:
  selector: {app: hello-service}
  ports:
  - {name: http, port: 8080}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: hello-vs}
spec:
  hosts: ['*']
  gateways: [hello-gateway]
  http:
  - match:
    - uri: {exact: /hello}
    route:
    - destination:
        host: hello-service
        port: {number: 8080}
