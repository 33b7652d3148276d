scenario: "a VerticalPodAutoscaler with `updateMode: Auto` gets a warning"
source: kubernetes/autoscaler, the example of the VerticalPodAutoscaler
base: [deployment, service, httproute]
users: httproute/web
ends: promoted completed
rules: [vpa-on-stable]
shows: ['VerticalPodAutoscaler shop/web', 'updateMode: Off']
---
apiVersion: autoscaling.k8s.io/v1
kind: VerticalPodAutoscaler
metadata: { name: web }
spec: { targetRef: { apiVersion: apps/v1, kind: Deployment, name: web }, updatePolicy: { updateMode: Auto } }
