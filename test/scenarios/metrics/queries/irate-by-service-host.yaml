scenario: a bad version is rolled back by the `irate` of Istio's client-side metrics, selected by the Service's FQDN
source: https://github.com/argoproj/argo-rollouts/issues/1591
base: [deployment-own-registry, service]
with:
  image: registry.example/web:2-bad50
  interval: 60s
  metrics: |
    - name: success-rate
      query: |
        sum(irate(istio_requests_total{reporter="source", destination_service=~"{{service}}.{{namespace}}.svc.cluster.local", response_code!~"5.*"}[40s]))
        / sum(irate(istio_requests_total{reporter="source", destination_service=~"{{service}}.{{namespace}}.svc.cluster.local"}[40s]))
      min: 0.90
      every: 20s
relabel:
  - { source_labels: [__name__], regex: http_request_duration_.*, action: drop }
  - { source_labels: [__name__], regex: "http_requests_total", target_label: __name__, replacement: "istio_requests_total" }
  - { target_label: reporter, replacement: source }
  - { source_labels: [pod], regex: "(.*)-[^-]+-[^-]+", target_label: destination_service, replacement: "$1.shop.svc.cluster.local" }
  - { source_labels: [code], target_label: response_code }
  - { source_labels: [pod], target_label: instance }
  - { regex: "code|status|pod|kubernetes_pod_name|app", action: labeldrop }
users: virtualservice/web
ends: rolled-back metric-failed
---
apiVersion: networking.istio.io/v1beta1
kind: VirtualService
metadata:
  name: web
spec:
  hosts: [shop.example]
  gateways: [istio-system/public]
  http:
    - route: [{ destination: { host: web } }]
