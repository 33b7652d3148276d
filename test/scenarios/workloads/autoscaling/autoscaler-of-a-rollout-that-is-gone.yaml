scenario: an HPA that still targets the Argo Rollout that the Deployment replaced does not block the release
source: https://github.com/argoproj/argo-rollouts/issues/4110
base: [deployment, service, httproute]
users: httproute/web
ends: promoted completed
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: { name: web }
spec: { scaleTargetRef: { apiVersion: argoproj.io/v1alpha1, kind: Rollout, name: web }, minReplicas: 2, maxReplicas: 8, metrics: [{ type: Resource, resource: { name: cpu, target: { type: Utilization, averageUtilization: 80 } } }] }
