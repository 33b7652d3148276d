scenario: a query for a recording rule that has no series is rejected, and the error names the series
source: https://sloth.dev/examples/default/getting-started/
base: [deployment, service, httproute]
with:
  metrics: |
    - name: error budget
      query: slo:sli_error:ratio_rate5m{sloth_service="web", sloth_slo="requests-availability"}
      max: 0.01
users: httproute/web
ends: rejected metric-not-found
rules: [query-no-data]
shows: ["slo:sli_error:ratio_rate5m"]
