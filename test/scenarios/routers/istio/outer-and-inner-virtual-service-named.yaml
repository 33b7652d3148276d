scenario: a VirtualService for the gateway, with CORS, and one for the mesh return a bad version together
source: https://github.com/fluxcd/flagger/issues/1175
with:
  image: registry.example/web:2-bad50
  deployment: web
  route: virtualservice/web, virtualservice/web-mesh
  metrics: |
    - preset: auto
users: virtualservice/web
ends: rolled-back metric-failed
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
        resources:
          requests: {cpu: 100m}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
  ports:
  - {name: http, port: 80, targetPort: http}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: web}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}
  minReplicas: 2
  maxReplicas: 6
  metrics:
  - type: Resource
    resource:
      name: cpu
      target: {type: Utilization, averageUtilization: 70}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: web}
spec:
  hosts: [shop.example]
  gateways: [istio-system/public]
  http:
  - corsPolicy:
      allowOrigins:
      - {prefix: 'https://'}
      allowMethods: [GET, POST]
    route:
    - destination:
        host: web.shop.svc.cluster.local
        port: {number: 80}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: web-mesh}
spec:
  hosts: [web]
  http:
  - route:
    - destination: {host: web}
