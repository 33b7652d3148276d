scenario: a Deployment with an HPA on an external queue metric, which counts the load of both versions, is promoted
source: https://github.com/kubernetes-sigs/prometheus-adapter/issues/232
base: [deployment, service, httproute]
users: httproute/web
ends: promoted completed
rules: [hpa-shared-metrics]
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: { name: web }
spec: { minReplicas: 2, maxReplicas: 6, scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: web }, metrics: [{ type: External, external: { metric: { name: sqs_messages_visible }, target: { type: AverageValue, averageValue: "30" } } }] }
