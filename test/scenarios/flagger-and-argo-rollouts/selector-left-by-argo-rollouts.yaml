scenario: a Service that still selects by `rollouts-pod-template-hash` is rejected, and the error names the label
source: https://github.com/argoproj/argo-rollouts/issues/4541
base: [deployment, service, httproute]
ends: rejected service-not-found
rules: [route-without-service, service-none-found]
shows: [Service web, rollouts-pod-template-hash]
---
kind: Service
spec: { selector: { rollouts-pod-template-hash: 7d9f6c8b54 } }
