scenario: a good version is promoted by an `irate` median grouped by app, with `.*` before `{{pods}}`
source: https://github.com/VictoriaMetrics/VictoriaMetrics/issues/154
base: [deployment-own-registry, service, httproute]
with:
  metrics: |
    - name: median
      query: |
        histogram_quantile(0.5, sum(irate(http_request_duration_seconds_bucket{namespace=~"shop",host!="x", pod=~".*{{pods}}"}[2m])) by (app,le))
      max: 0.5
users: httproute/web
ends: promoted completed
