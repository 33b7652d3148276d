scenario: "`preset: nginx` rolls back a bad version when the Prometheus Operator has renamed `namespace` and `service`"
source: https://github.com/fluxcd/flagger/issues/421
base: [deployment-own-registry, service, ingress]
with:
  image: registry.example/web:2-bad50
  interval: 15s
  weights: 5, 10, 25, 50
  metrics: |
    - preset: nginx
relabel:
  - { source_labels: [__name__], regex: "http_requests_total", target_label: __name__, replacement: "nginx_ingress_controller_requests" }
  - { source_labels: [__name__], regex: "http_request_duration_seconds(.*)", target_label: __name__, replacement: "nginx_ingress_controller_request_duration_seconds$1" }
  - { target_label: method, replacement: GET }
  - { target_label: ingress, replacement: web }
  - { source_labels: [pod], regex: "web-canary-.*", target_label: canary, replacement: shop-web-canary-80 }
  - { source_labels: [pod], target_label: instance }
  - { target_label: pod, replacement: ingress-nginx-controller-0 }
  - { regex: "code|app|version|pod_template_hash|kubernetes_.*", action: labeldrop }
  - { target_label: exported_namespace, replacement: shop }
  - { target_label: exported_service, replacement: web }
  - { target_label: namespace, replacement: ingress-nginx }
  - { target_label: service, replacement: ingress-nginx-controller-metrics }
users: ingress/web
ends: rolled-back metric-failed
rules: [router-end-of-life]
---
kind: Ingress
spec:
  rules:
    - host: web.example
      http:
        paths:
          - { path: "/", pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }
