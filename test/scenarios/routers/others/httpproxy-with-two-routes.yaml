scenario: "`command: plan` discovers a Contour HTTPProxy with two routes to the Service"
source: https://github.com/argoproj-labs/rollouts-plugin-trafficrouter-contour/issues/75
base: [deployment, service]
with:
  command: plan
ends: planned planned
shows: [httpproxy/web]
---
apiVersion: projectcontour.io/v1
kind: HTTPProxy
metadata: { name: web }
spec:
  virtualhost: { fqdn: shop.example }
  routes:
    - { conditions: [{ prefix: /cart }], services: [{ name: web, port: 80 }] }
    - { conditions: [{ prefix: /orders }], services: [{ name: web, port: 80, weight: 100 }] }
status:
  currentStatus: valid
  description: Valid HTTPProxy
  conditions: [{ type: Valid, status: "True", reason: Valid, message: Valid HTTPProxy, observedGeneration: 1 }]
