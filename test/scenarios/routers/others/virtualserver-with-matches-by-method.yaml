scenario: a release through a VirtualServer with method matches and redirects is promoted
source: https://github.com/nginx/kubernetes-ingress/issues/5445
base: [deployment-own-registry, service]
ends: promoted completed
rules: [f5-dynamic-reload]
---
apiVersion: k8s.nginx.org/v1
kind: VirtualServer
metadata: {name: web}
spec:
  host: shop.example
  upstreams:
  - {name: app, service: web, port: 80, use-cluster-ip: true}
  routes:
  - path: /api/stats
    matches:
    - conditions:
      - {variable: $request_method, value: GET}
      action:
        redirect: {code: 301, url: 'https://shop.example/'}
    action: {pass: app}
  - path: /api
    matches:
    - conditions:
      - {variable: $request_method, value: GET}
      action: {pass: app}
    action: {pass: app}
  - path: /
    action: {pass: app}
status: {state: Valid}
