scenario: a bad version of a single pod is rolled back behind a VirtualService that also lists its host with a port
source: https://github.com/istio/istio/issues/6469
base: [deployment, service, auto-metrics]
with:
  image: registry.example/web:2-bad50
users: virtualservice/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
---
kind: Deployment
spec:
  replicas: 1
  selector:
    matchLabels: { version: v1 }
  template:
    metadata:
      labels: { version: v1 }
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {containerPort: 8000}
---
kind: Service
spec:
  type: NodePort
  ports:
  - {name: http, port: 8000, targetPort: 8000}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: web}
spec:
  hosts: [shop.example, 'shop.example:31380']
  gateways: [public]
  http:
  - route:
    - destination:
        host: web
        port: {number: 8000}
