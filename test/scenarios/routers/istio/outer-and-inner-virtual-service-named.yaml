scenario: a bad version is rolled back on both a gateway VirtualService with CORS and a mesh VirtualService
source: https://github.com/fluxcd/flagger/issues/1175
base: [deployment, service, auto-metrics]
with:
  image: registry.example/web:2-bad50
  route: virtualservice/web, virtualservice/web-mesh
users: virtualservice/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
---
kind: Deployment
spec:
  template:
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {name: http, containerPort: 8080}
        resources:
          requests: {cpu: 100m}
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
