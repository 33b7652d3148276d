scenario: a good version is promoted by an error percentage that falls back to a `bool` comparison instead of NaN
source: https://github.com/etcd-io/etcd/pull/10629
base: [deployment, service, httproute]
with:
  metrics: |
    - name: errors
      query: |
        100 * sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code!="200"}[5m])) BY (job)
        / sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[5m])) BY (job) > 0
        or sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code!="200"}[5m])) BY (job) > bool 0
      max: 1
  no-data-timeout: "1m"
users: httproute/web
ends: promoted completed
