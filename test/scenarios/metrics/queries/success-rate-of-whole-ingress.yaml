scenario: a success rate selected by Ingress name applies its threshold to both versions combined
source: https://github.com/fluxcd/flagger/issues/689
base: [deployment-own-registry, service, ingress]
with:
  image: registry.example/web:2-bad5
  interval: 30s
  weights: 5, 50
  metrics: |
    - name: success-rate
      query: |
        sum(rate(nginx_ingress_controller_requests{namespace="{{namespace}}", ingress="{{route}}", status!~"5.*"}[{{window}}]))
        / sum(rate(nginx_ingress_controller_requests{namespace="{{namespace}}", ingress="{{route}}"}[{{window}}])) * 100
      min: 99
relabel:
  - { source_labels: [__name__], regex: "http_requests_total", target_label: __name__, replacement: "nginx_ingress_controller_requests" }
  - { source_labels: [__name__], regex: "http_request_duration_seconds(.*)", target_label: __name__, replacement: "nginx_ingress_controller_request_duration_seconds$1" }
  - { target_label: ingress, replacement: web }
  - { source_labels: [pod], regex: "web-canary-.*", target_label: canary, replacement: shop-web-canary-80 }
  - { source_labels: [pod], target_label: instance }
  - { target_label: pod, replacement: ingress-nginx-controller-0 }
  - { regex: "code|app|version|pod_template_hash|kubernetes_.*", action: labeldrop }
  - { target_label: service, replacement: web }
users: ingress/web
ends: rolled-back metric-failed
rules: [router-end-of-life]
shows: ["`success-rate`"]
---
kind: Ingress
spec:
  rules:
    - host: web.example
      http:
        paths:
          - { path: "/", pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }
