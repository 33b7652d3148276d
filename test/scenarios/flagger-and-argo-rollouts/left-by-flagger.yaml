scenario: a Deployment left at zero replicas after its Flagger Canary was deleted is rejected
source: https://github.com/fluxcd/flagger/issues/1448
base: [deployment, service, httproute]
ends: rejected stable-not-healthy
rules: [stable-zero-replicas]
---
kind: Deployment
spec:
  replicas: 0
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: { name: web }
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: web }
  minReplicas: 2
  maxReplicas: 6
  metrics: [{ type: Resource, resource: { name: cpu, target: { type: Utilization, averageUtilization: 70 } } }]
