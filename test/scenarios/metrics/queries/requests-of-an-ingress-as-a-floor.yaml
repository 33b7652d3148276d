scenario: a minimum request rate for the whole Ingress is a valid gate
source: https://github.com/prometheus/prometheus/issues/7826
base: [deployment, service, ingress]
with:
  route: nginx/web
  interval: 20s
  metrics: |
    - name: requests
      query: |
        sum(rate(nginx_ingress_controller_requests{exported_namespace="{{namespace}}", ingress=~"web.*"}[2m]))
      min: 1
relabel:
  - { source_labels: [__name__], regex: http_requests_total, target_label: __name__, replacement: nginx_ingress_controller_requests }
  - { target_label: exported_namespace, replacement: shop }
  - { target_label: ingress, replacement: web }
users: ingress/web
ends: promoted completed
rules: [router-end-of-life]
