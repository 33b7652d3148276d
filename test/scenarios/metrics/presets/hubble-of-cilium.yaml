scenario: a bad version is rolled back by Cilium Hubble's request counter
source: https://github.com/fluxcd/flagger/issues/1427
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  metrics: |
    - name: errors
      requests: hubble_http_requests_total{destination_namespace="{{namespace}}", destination_pod=~"{{pods}}"}
      failures: hubble_http_requests_total{destination_namespace="{{namespace}}", destination_pod=~"{{pods}}", status=~"5.*"}
relabel:
  - { source_labels: [__name__], regex: http_request_duration_.*, action: drop }
  - { source_labels: [__name__], regex: http_requests_total, target_label: __name__, replacement: hubble_http_requests_total }
  - { source_labels: [pod], target_label: destination_pod }
  - { source_labels: [namespace], target_label: destination_namespace }
  - { regex: code|pod|namespace, action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
