scenario: "a VerticalPodAutoscaler with `updateMode: Off` gets no warning"
source: https://github.com/FairwindsOps/goldilocks/issues/655
base: [deployment, service, httproute]
ends: promoted completed
hides: ['VerticalPodAutoscaler']
---
apiVersion: autoscaling.k8s.io/v1
kind: VerticalPodAutoscaler
metadata: { name: goldilocks-web, labels: { source: goldilocks } }
spec: { targetRef: { apiVersion: apps/v1, kind: Deployment, name: web }, updatePolicy: { updateMode: "Off" } }
