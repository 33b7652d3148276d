scenario: a good version is promoted by `irate` summed by Deployment
source: https://github.com/linkerd/linkerd2/issues/687
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  metrics: |
    - name: success
      query: |
        sum(irate(response_total{deployment = "{{deployment}}", direction = "inbound", classification="success"}[30s])) by (deployment)
        / sum(irate(response_total{deployment = "{{deployment}}", direction = "inbound"}[30s])) by (deployment)
      min: 99%
relabel:
  - { source_labels: [__name__], regex: "http_requests_total", target_label: __name__, replacement: "response_total" }
  - { source_labels: [pod], regex: "(.*)-[^-]+-[^-]+", target_label: deployment, replacement: "$1" }
  - { target_label: direction, replacement: "inbound" }
  - { target_label: classification, replacement: "success" }
  - { source_labels: [code], regex: "5..", target_label: classification, replacement: "failure" }
users: httproute/web
ends: promoted completed
