scenario: a typo in the name of the Deployment names the one that is near
source: https://kubernetes.io/docs/reference/kubectl/quick-reference/
base: [deployment-own-registry]
with:
  deployment: wbe
ends: rejected deployment-not-found
shows:
  - "nothing was touched: Deployment shop/wbe does not exist"
  - 'Deployment shop/wbe does not exist → Did you mean "web"?'
---
kind: Deployment
spec:
  replicas: 1
