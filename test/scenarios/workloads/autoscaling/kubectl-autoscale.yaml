scenario: "a Deployment with an HPA from `kubectl autoscale` is promoted with `route: replicas`"
source: kubernetes.io, HorizontalPodAutoscaler Walkthrough
base: [deployment, service]
with:
  route: replicas
  weights: 25, 50
users: service/web
ends: promoted completed
rules: [autoscaler-frozen, weights-merged]
---
kind: Deployment
spec:
  replicas: 1
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: { name: web }
spec: { minReplicas: 1, maxReplicas: 10, scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: web }, metrics: [{ type: Resource, resource: { name: cpu, target: { type: Utilization, averageUtilization: 50 } } }] }
