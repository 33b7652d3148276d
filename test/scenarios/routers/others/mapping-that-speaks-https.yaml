scenario: an Emissary Mapping whose `service` starts with `https://` is discovered and split
source: https://github.com/argoproj/argo-rollouts/issues/3593
base: [deployment]
with:
  weights: 40, 90
ends: promoted completed
shows:
  - mapping/web
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: https, port: 443, targetPort: http }] }
---
apiVersion: getambassador.io/v3alpha1
kind: Mapping
metadata: { name: web }
spec: { hostname: "*", prefix: /id/, rewrite: /, service: https://web.shop:443 }
