scenario: a Deployment with an HPA on requests per pod is promoted without a warning about it
source: prometheus-adapter, an autoscaler by requests a second
base: [deployment, service, httproute]
users: httproute/web
ends: promoted completed
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: { name: web }
spec: { scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: web }, minReplicas: 2, maxReplicas: 10, behavior: { scaleDown: { stabilizationWindowSeconds: 300 } }, metrics: [{ type: Pods, pods: { metric: { name: http_requests_per_second }, target: { type: AverageValue, averageValue: "100" } } }] }
