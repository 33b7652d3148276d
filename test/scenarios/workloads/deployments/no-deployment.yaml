scenario: a namespace without any Deployment is rejected, and the error suggests no other name
source: https://kubernetes.io/docs/reference/kubectl/quick-reference/
with:
  image: registry.example/web:2
  deployment: web
ends: rejected deployment-not-found
rules: [deployment-missing]
shows: [Deployment shop/web]
hides: [undefined]
