scenario: a typo in the name of the Deployment names the one that is near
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
