scenario: a VirtualService that sends half of its traffic to an external host keeps doing so during the release
source: https://github.com/istio/istio/issues/8026
base: [deployment-own-registry, service]
ends: promoted completed
rules: [route-weights-scaled]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: web}
spec:
  hosts: [web]
  http:
  - rewrite: {authority: web.example.com}
    route:
    - destination: {host: web}
      weight: 50
    - destination: {host: web.example.com}
      weight: 50
