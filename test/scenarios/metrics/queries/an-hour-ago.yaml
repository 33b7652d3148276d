scenario: a query with `offset 1h`, before the canary's pods existed, is rejected, and the report suggests `max-increase`
source: https://jquery-angular.wekeepcoding.com/article/16151367/Promotheus+query+to+get+increase+percentage+of+events
base: [deployment, service, httproute]
with:
  metrics: |
    - name: more errors
      query: |
        sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code="500"}[5m]))
          / sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code="500"}[5m] offset 1h))
      max: 1.2
users: httproute/web
ends: rejected metric-not-found
rules: [query-no-data, query-offset-before-pods]
shows: [offset, max-increase]
