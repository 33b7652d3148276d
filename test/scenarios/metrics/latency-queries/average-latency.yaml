scenario: a good version is promoted by its mean latency
source: https://github.com/fluxcd/flagger/issues/610
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  metrics: |
    - name: mean latency
      query: |
        sum(rate(http_request_duration_seconds_sum{kubernetes_namespace="{{ namespace }}", kubernetes_pod_name=~"{{ pods }}"}[{{ window }}]))
        /
        sum(rate(http_request_duration_seconds_count{kubernetes_namespace="{{ namespace }}", kubernetes_pod_name=~"{{ pods }}"}[{{ window }}]))
      max: 0.5
      every: 1s
users: httproute/web
ends: promoted completed
