scenario: a typo in `deployment` is rejected, and the error suggests the closest name
source: https://kubernetes.io/docs/reference/kubectl/quick-reference/
base: [deployment-own-registry]
with:
  deployment: wbe
ends: rejected deployment-not-found
rules: [deployment-missing]
shows: [Deployment shop/wbe, '"web"']
---
kind: Deployment
spec:
  replicas: 1
