scenario: a good version passes an error ratio that uses `sum without` for the instance and the status class
source: https://github.com/alphagov/prometheus-aws-configuration-beta/pull/463
base: [deployment, service-numeric-target, httproute]
with:
  interval: 1m
  metrics: |
    - name: errors
      query: |
        sum without(instance, pod, kubernetes_pod_name, status_range) (rate(requests{pod=~"{{pods}}", status_range="5xx"}[5m]))
        / sum without(instance, pod, kubernetes_pod_name, status_range) (rate(requests{pod=~"{{pods}}"}[5m]))
      max: 0.25
users: httproute/web
relabel:
  - { source_labels: [__name__], regex: http_requests_total, target_label: __name__, replacement: requests }
  - { source_labels: [code], regex: 2.., target_label: status_range, replacement: 2xx }
  - { source_labels: [code], regex: 5.., target_label: status_range, replacement: 5xx }
  - { regex: code|status, action: labeldrop }
ends: promoted completed
hides: [was not analysed, no data from]
