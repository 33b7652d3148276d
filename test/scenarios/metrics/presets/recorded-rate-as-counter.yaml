scenario: a recorded rate without a pod label is rejected as `requests`, and the error names the series
source: metalmatze/slo-libsonnet slo-libsonnet/slo.libsonnet
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  metrics: |
    - name: errors
      requests: code:http_requests_total:rate:sum{namespace="{{namespace}}", pod=~"{{pods}}"}
      failures: code:http_requests_total:rate:sum{namespace="{{namespace}}", pod=~"{{pods}}", code!~"2.."}
relabel:
  - { source_labels: [__name__], regex: "http_requests_total", target_label: __name__, replacement: "code:http_requests_total:rate:sum" }
  - { source_labels: [pod], target_label: instance }
  - { regex: "pod|namespace|kubernetes_.*|pod_template_hash|app|version", action: labeldrop }
users: httproute/web
ends: rejected metric-not-found
rules: [query-no-data]
shows: ["code:http_requests_total:rate:sum"]
