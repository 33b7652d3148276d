scenario: a Deployment with an HPA whose `minReplicas` equals `maxReplicas` is promoted
source: https://github.com/fluxcd/flagger/issues/1209
base: [deployment, service, httproute]
users: httproute/web
ends: promoted completed
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: { name: web }
spec: { scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: web }, minReplicas: 2, maxReplicas: 2, metrics: [{ type: Resource, resource: { name: cpu, target: { type: Utilization, averageUtilization: 80 } } }] }
