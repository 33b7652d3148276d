scenario: a Deployment with an HPA on the Service's latency is promoted
source: https://github.com/argoproj/argo-rollouts/issues/33
base: [deployment, service-numeric-target, auto-metrics]
users: virtualservice/web
ends: promoted completed
rules: [hpa-shared-metrics, preset-auto-selected]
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
