scenario: a VirtualService of another namespace, named as Argo Rollouts takes it, is told where a route has to be
source: https://github.com/argoproj/argo-rollouts/issues/1096
with:
  image: registry.example/web:2
  deployment: web
  route: virtualservice/rollout-vsvc.vsvc-ns
ends: rejected route-not-found
shows:
- has to move to shop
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
metadata: {name: stable-svc}
spec:
  selector: {app: web}
  ports:
  - {name: http, port: 80, targetPort: http}
---
apiVersion: v1
kind: Namespace
metadata: {name: vsvc-ns}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: rollout-vsvc, namespace: vsvc-ns}
spec:
  hosts: [app.example.com]
  gateways: [public]
  http:
  - name: primary
    route:
    - destination: {host: stable-svc.shop.svc.cluster.local}
