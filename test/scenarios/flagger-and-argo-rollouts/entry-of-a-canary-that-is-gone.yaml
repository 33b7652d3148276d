scenario: a VirtualService with a leftover canary destination at weight 0 is rejected, and the error says to remove it
source: https://github.com/argoproj/argo-rollouts/issues/3088
base: [deployment, service, auto-metrics]
users: virtualservice/web
ends: rejected route-unsupported
rules: [route-canary-backend-exists, preset-auto-selected]
shows: [web-canary, weight 0]
hides: [route-already-split]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web }
spec:
  hosts: [web.example]
  gateways: [istio-system/public]
  http:
    - name: primary
      route:
        - { destination: { host: web.shop.svc.cluster.local, port: { number: 80 } }, weight: 100 }
        - { destination: { host: web-canary.shop.svc.cluster.local, port: { number: 80 } }, weight: 0 }
