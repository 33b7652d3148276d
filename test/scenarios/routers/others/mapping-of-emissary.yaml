scenario: an Emissary Mapping with a timeout is discovered and split
source: https://github.com/argoproj/argo-rollouts/issues/972
base: [deployment, service]
ends: promoted completed
shows: ['mapping/web']
---
apiVersion: getambassador.io/v3alpha1
kind: Mapping
metadata: { name: web }
spec: { hostname: shop.example, prefix: /, service: "web:80", timeout_ms: 10000 }
