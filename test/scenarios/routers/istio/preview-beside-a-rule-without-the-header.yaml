scenario: "`preview` on a header that the VirtualService's only rule excludes with `withoutHeaders` is rejected"
source: https://github.com/argoproj/argo-rollouts/issues/2767
base: [deployment-own-registry, service, auto-metrics]
with:
  preview: header x-canary=yes
users: virtualservice/web
ends: rejected route-unsupported
rules: [preview-route-unsupported, preset-auto-selected]
shows: [x-canary]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: web}
spec:
  hosts: [shop.example]
  gateways: [public]
  http:
  - name: everybody
    match:
    - withoutHeaders:
        x-canary: {regex: .*}
    route:
    - destination: {host: web}
