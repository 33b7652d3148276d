scenario: a typo in `namespace` is rejected with a single error that suggests the closest name
source: https://kubernetes.io/docs/reference/kubectl/quick-reference/
with:
  image: registry.example/web:2
  deployment: web
  namespace: shpo
ends: rejected deployment-not-found
rules: [namespace-missing]
shows: [shpo, '"shop"']
hides: ["kind: Role", undefined]
