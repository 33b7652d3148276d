scenario: a bad version of an autoscaled two-port app is rolled back when its DestinationRule disables TLS
source: https://github.com/fluxcd/flagger/issues/191
base: [deployment, service, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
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
          image: ghcr.io/acme/web:1
          ports: [ { name: http, containerPort: 9898 }, { name: grpc, containerPort: 9999 } ]
          resources: { requests: { cpu: 100m } }
---
kind: Service
spec:
  ports: [ { name: http, port: 9898, targetPort: 9898 }, { name: grpc, port: 9999 } ]
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: { name: web }
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: web }
  minReplicas: 2
  maxReplicas: 4
  metrics:
    - type: Resource
      resource: { name: cpu, target: { type: Utilization, averageUtilization: 70 } }
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web }
spec:
  hosts: [ shop.example, web ]
  gateways: [ shop-gateway ]
  http: [ { route: [ { destination: { host: web, port: { number: 9898 } } } ] } ]
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: { name: web }
spec: { host: web, trafficPolicy: { tls: { mode: DISABLE } } }
