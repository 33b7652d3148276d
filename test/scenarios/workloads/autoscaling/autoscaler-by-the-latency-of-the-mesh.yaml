scenario: an autoscaler by a latency of the Service is held, and the release goes on
source: https://github.com/argoproj/argo-rollouts/issues/33
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
users: virtualservice/web
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers: [ { name: web, image: ghcr.io/acme/web:1, ports: [ { name: http, containerPort: 8080 } ] } ]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [ { name: http, port: 80, targetPort: 8080 } ] }
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web }
spec:
  hosts: [ shop.example ]
  gateways: [ mesh, istio-system/private ]
  http: [ { route: [ { destination: { host: web } } ] } ]
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: { name: web }
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: web }
  minReplicas: 2
  maxReplicas: 10
  metrics:
    - type: Object
      object:
        describedObject: { apiVersion: v1, kind: Service, name: web }
        metric: { name: latency_p90 }
        target: { type: Value, value: 300m }
