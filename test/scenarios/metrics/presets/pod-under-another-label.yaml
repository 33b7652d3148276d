scenario: a bad version is rolled back when the pod label is `kubernetes_pod_name`
source: https://github.com/fluxcd/flagger/pull/386
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  metrics: |
    - name: errors
      requests: http_requests_total{kubernetes_namespace="{{namespace}}", kubernetes_pod_name=~"{{pods}}"}
      failures: http_requests_total{kubernetes_namespace="{{namespace}}", kubernetes_pod_name=~"{{pods}}", code=~"5.."}
relabel:
  - { source_labels: [__name__], regex: http_requests_total, target_label: __name__, replacement: http_requests_total }
  - { source_labels: [__name__], regex: http_request_duration_.*, action: drop }
  - { source_labels: [code], target_label: code }
  - { regex: pod|namespace, action: labeldrop }
  - { regex: status, action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
