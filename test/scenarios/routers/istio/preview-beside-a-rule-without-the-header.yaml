scenario: a preview by the header that the only rule wants to be absent is refused
source: https://github.com/argoproj/argo-rollouts/issues/2767
with:
  image: registry.example/web:2
  deployment: web
  preview: header x-canary=yes
  metrics: |
    - preset: auto
users: virtualservice/web
ends: rejected route-unsupported
shows:
- ask for the header x-canary already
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
  hosts: [shop.example]
  gateways: [public]
  http:
  - name: everybody
    match:
    - withoutHeaders:
        x-canary: {regex: .*}
    route:
    - destination: {host: web}
