scenario: a typo in the namespace is one sentence, with the one that is near
source: https://kubernetes.io/docs/reference/kubectl/quick-reference/
with:
  image: registry.example/web:2
  deployment: web
  namespace: shpo
ends: rejected deployment-not-found
rules: [namespace-missing]
shows: [shpo, '"shop"']
hides: ["kind: Role", undefined]
